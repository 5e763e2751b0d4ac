// Package compat has only tests. They hold bastide to two promises: what a release offers changes only with an upgrade
// step in the changelog, and what it stored opens whole.
package compat
