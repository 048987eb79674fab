// Package arch tests the structure of the project. The tests read source files and need no build.
//
// layers.go has the rules for imports. It orders the top-level packages in layers, and limits
// what each folder may depend on, so a new package in an existing folder needs no entry. It also
// lists the pure packages. They do no I/O and receive time and random seeds as arguments, so that
// they can be simulated.
//
// limits.go limits the fields of the central types and the methods of host interfaces.
//
// Every package needs a doc.go that says what it does, defines its terms, and names the file to read first.
// discard_test.go checks that code calls discard.Decide before it removes data.
// polling_test.go checks that tests have no polling helpers of their own.
// docs_test.go checks the Markdown files: their links, the lists of pages and the size of the README.
package arch
