// Package cmdhelp formats the help of a cobra command, so that package cli and the clusternode program print the same
// layout: usage, description, subcommands, options and example, within 80 columns.
//
// It replaces cobra's default layout, which does not wrap option descriptions. It uses no template, because executing
// one makes the linker keep every exported method of the program.
package cmdhelp
