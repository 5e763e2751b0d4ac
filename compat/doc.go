// Package compat has only tests. They hold bastide to two promises: what a release offers keeps
// working, and what it stored opens whole.
package compat
