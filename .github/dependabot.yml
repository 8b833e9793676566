version: 2
updates:
  - package-ecosystem: gomod
    directories: [/, /bench/peers]
    schedule: {interval: weekly}
    groups:
      compatible: {update-types: [minor, patch]}
  - package-ecosystem: npm
    directories: [/]
    schedule: {interval: weekly}
    groups:
      compatible: {update-types: [minor, patch]}
  - package-ecosystem: pip
    directories: [/.ci, /examples/python]
    schedule: {interval: weekly}
    groups:
      compatible: {update-types: [minor, patch]}
  - package-ecosystem: maven
    directories: [/examples/java, /examples/camel, /bench/peers/streams]
    schedule: {interval: weekly}
    groups:
      compatible: {update-types: [minor, patch]}
  - package-ecosystem: docker
    directories: [/]
    schedule: {interval: weekly}
    groups:
      compatible: {update-types: [minor, patch]}
  - package-ecosystem: github-actions
    directories: [/]
    schedule: {interval: weekly}
    groups:
      compatible: {update-types: [minor, patch]}
