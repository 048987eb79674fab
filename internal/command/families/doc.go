// Package families lists the families of commands, from which a node builds its table. Add a new family to
// families.go. A new command of an existing family needs no change here.
//
// Its tests cover all families at once. They compare the table with real servers, check that every write has
// recorded effects and events, load RDB files, and fuzz the handlers. With the build tag oracle, they also check
// the recordings in each family's testdata, and with -update they write them.
package families
