// Package all registers the data types that are part of clusternode. A package that serves or reads
// values imports it for this effect. The types then appear in families.All and in package
// datatype, where packages rdb and aof find them.
//
// Its tests take every type, including the six of package object, through each path that copies,
// saves, replicates, migrates or frees a value. They fail for a type that has no sample in
// samples_test.go.
package all
