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
      # Follows the oldest supported Node.js.
      - dependency-name: '@types/node'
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
