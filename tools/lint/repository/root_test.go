// Package repository has the tests that read the whole checkout: its imports, tiers, scripts, workflows and pages.
package repository

// root is where each test works. A change of folder in TestMain would hide the files from the cache of go test.
const root = "../../.."
