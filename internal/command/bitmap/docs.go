package bitmap

import "clusternode/internal/command/core"

func init() { core.Document("bitmap", bitmapDocs) }

var bitmapDocs = map[string]core.DocEntry{
	"bitcount":    {Since: "2.6.0", Complexity: "O(N)", Summary: "Counts the bits that are set.", History: []string{"7.0.0 BYTE and BIT"}, Args: "key:key0 [range{start:int [end-unit-block{end:int [unit@7.0.0(BYTE|BIT)]}]}]"},
	"bitfield":    {Since: "3.2.0", Complexity: "O(1) for each operation", Summary: "Reads and changes integers of any width within a value.", Args: "key:key0 [operation(GET=get-block{encoding offset:int}|write{[OVERFLOW=overflow-block(WRAP|SAT|FAIL)] write-operation(SET=set-block{encoding offset:int value:int}|INCRBY=incrby-block{encoding offset:int increment:int})})...]"},
	"bitfield_ro": {Since: "6.0.0", Complexity: "O(1) for each operation", Summary: "Reads integers of any width within a value.", Args: "key:key0 [GET=get-block{encoding offset:int}...+]"},
	"bitop":       {Since: "2.6.0", Complexity: "O(N)", Summary: "Combines values bit by bit and stores the result.", Args: "operation(AND|OR|XOR|NOT|DIFF|DIFF1|ANDOR|ONE) destkey:key0 key:key1..."},
	"bitpos":      {Since: "2.8.7", Complexity: "O(N)", Summary: "Finds the first bit that is set, or clear.", History: []string{"7.0.0 BYTE and BIT"}, Args: "key:key0 bit:int [range{start:int [end-unit-block{end:int [unit@7.0.0(BYTE|BIT)]}]}]"},
	"getbit":      {Since: "2.2.0", Summary: "One bit of a value.", Args: "key:key0 offset:int"},
	"setbit":      {Since: "2.2.0", Summary: "Sets or clears one bit of a value.", Args: "key:key0 offset:int value:int"},
}
