// Package argscan finds keywords and values in the arguments of a command. Its callers word the errors.
package argscan
