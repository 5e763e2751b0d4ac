//go:build soak

package tier

// Cluster and Soak say whether the tests of that tier run.
const Cluster, Soak = true, true
