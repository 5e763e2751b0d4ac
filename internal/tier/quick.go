//go:build !cluster && !soak

package tier

// Cluster and Soak say whether the tests of that tier run.
const Cluster, Soak = false, false
