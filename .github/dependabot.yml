version: 2
updates:
  # Ratis and RocksDB get pull requests of their own: see docs/library-workarounds.md.
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      ratis:
        patterns: ['org.apache.ratis:*']
      libraries:
        update-types: [minor, patch]
        exclude-patterns: ['org.apache.ratis:*', 'org.rocksdb:*']

  - package-ecosystem: npm
    directories:
      - /client/typescript
      - /proto
      - /gateway-http/src/test/node/*
      - /node/src/test/node/*
    schedule:
      interval: weekly
    groups:
      packages:
        update-types: [minor, patch]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
