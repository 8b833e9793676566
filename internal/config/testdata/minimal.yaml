kafka: {brokers: [kafka-1:9093, kafka-2:9093]}
redis: {addrs: [redis:6379], username: dedup}
postgres: {url: "postgres://dedup_app@db:5432/dedup"}
http: {listen: ":8080"}
flows:
  - {match: "acme:*", window: 30d}
