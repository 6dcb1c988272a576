version: 2
updates:
  - package-ecosystem: npm
    directories: [/, /test/ui-tools]
    schedule:
      interval: monthly
    groups:
      development:
        dependency-type: development
    ignore:
      # The exporter and its build need to run on Node.js 18, and the tests on 20. Packages
      # drop a Node.js release in a major version, so update to those by hand.
      - dependency-name: '*'
        update-types: ['version-update:semver-major']
      # Stands for the oldest supported Grafana.
      - dependency-name: grafana-data-oldest

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']

  - package-ecosystem: docker
    directory: /
    schedule:
      interval: monthly
