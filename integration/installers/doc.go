// Package installers checks that every shipped way to a new hub gives the same outcomes, and
// that an upgrade through one of them changes no key.
//
// The tests read the commands and settings from docker-compose.yml, the rendered chart and the
// plain manifests, and run them as local processes. They replace only addresses, logins and the
// names that keep a test apart on shared servers. They need Helm and Git history:
//
//	make test-tools PACKAGES=./integration/installers
package installers
