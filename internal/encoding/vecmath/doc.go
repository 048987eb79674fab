// Package vecmath has the distance kernels of vector sets and search indexes: dot products and
// squared Euclidean distances for six element types, and the Hamming distance of bit vectors.
//
// A vector is given by its address and its length in bytes, which is a positive multiple of Block.
// On amd64 with AVX2 and FMA the kernels are in assembly. Elsewhere, and with the build tag purego,
// they are the Go functions of portable.go and elements.go. Integer results are the same in both; a
// sum of floats can differ in its last bits.
package vecmath
