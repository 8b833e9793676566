// Package dev is the layer that tests the product: servers, fixtures, and checks of the repository and
// its releases. Of the product, only the demo imports a package of it, devservices.
//
// Read the package rig first, which starts the program for tests and benchmarks.
package dev
