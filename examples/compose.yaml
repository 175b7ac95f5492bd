# Six containers of one machine, to try several hosts out:
#   docker compose -f examples/compose.yaml up -d
# In hosts.toml: address = "10.88.0.11", reach = "docker exec -i distkv-a", and so on.
x-host: &host { image: "debian:stable", command: sleep infinity, init: true }
services:
  a: { <<: *host, container_name: distkv-a, networks: { data: { ipv4_address: 10.88.0.11 } } }
  b: { <<: *host, container_name: distkv-b, networks: { data: { ipv4_address: 10.88.0.12 } } }
  c: { <<: *host, container_name: distkv-c, networks: { data: { ipv4_address: 10.88.0.13 } } }
  d: { <<: *host, container_name: distkv-d, networks: { data: { ipv4_address: 10.88.0.14 } } }
  e: { <<: *host, container_name: distkv-e, networks: { data: { ipv4_address: 10.88.0.15 } } }
  f: { <<: *host, container_name: distkv-f, networks: { data: { ipv4_address: 10.88.0.16 } } }
networks:
  data: { ipam: { config: [{ subnet: 10.88.0.0/24 }] } }
