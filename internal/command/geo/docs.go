package geo

import "clusternode/internal/command/core"

func init() { core.Document("geo", geoDocs) }

// geoDocs documents Specs.
var geoDocs = map[string]core.DocEntry{
	"geoadd":         {Since: "3.2.0", Complexity: "O(M*log(N)), N the members and M those named", Summary: "Adds members to a geospatial index, creating it if needed.", History: []string{"6.2.0 CH, NX and XX"}, Args: "key:key0 [condition@6.2.0(NX|XX)] [CH=change:token@6.2.0] data{longitude:dbl latitude:dbl member}..."},
	"geodist":        {Since: "3.2.0", Summary: "The distance between two members.", Args: "key:key0 member1 member2 [unit(M|KM|FT|MI)]"},
	"geohash":        {Since: "3.2.0", Complexity: "O(N), N the members named", Summary: "The geohashes of members.", Args: "key:key0 [member...]"},
	"geopos":         {Since: "3.2.0", Complexity: "O(N), N the members named", Summary: "The coordinates of members.", Args: "key:key0 [member...]"},
	"geosearch":      {Since: "6.2.0", Complexity: "O(N+log(M)), N the members in the cells around and M those found", Summary: "The members in a circle, box or polygon.", History: []string{"7.0.0 units in upper case"}, Args: "key:key0 [from(FROMMEMBER=member|FROMLONLAT=fromlonlat{longitude:dbl latitude:dbl})] by(circle{BYRADIUS=radius:dbl unit(M|KM|FT|MI)}|box{BYBOX=width:dbl height:dbl unit(M|KM|FT|MI)}|polygon{BYPOLYGON=num-vertices:int vertices{longitude:dbl latitude:dbl}...}) [order(ASC|DESC)] [count-block{COUNT=count:int [ANY]}] [WITHCOORD] [WITHDIST] [WITHHASH]"},
	"geosearchstore": {Since: "6.2.0", Complexity: "O(N+log(M)), N the members in the cells around and M those found", Summary: "Stores the members in a circle, box or polygon.", History: []string{"7.0.0 units in upper case"}, Args: "destination:key0 source:key1 [from(FROMMEMBER=member|FROMLONLAT=fromlonlat{longitude:dbl latitude:dbl})] by(circle{BYRADIUS=radius:dbl unit(M|KM|FT|MI)}|box{BYBOX=width:dbl height:dbl unit(M|KM|FT|MI)}|polygon{BYPOLYGON=num-vertices:int vertices{longitude:dbl latitude:dbl}...}) [order(ASC|DESC)] [count-block{COUNT=count:int [ANY]}] [STOREDIST]"},
	"georadius": {Since: "3.2.0", Complexity: "O(N+log(M)), N the members in the cells around and M those found", Summary: "The members in a circle around a point.", History: []string{"6.2.0 ANY", "7.0.0 units in upper case"}, Deprecated: "6.2.0 `GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` argument",
		Args: "key:key0 longitude:dbl latitude:dbl radius:dbl unit(M|KM|FT|MI) [WITHCOORD] [WITHDIST] [WITHHASH] [count-block{COUNT=count:int [ANY@6.2.0]}] [order(ASC|DESC)] [store(STORE=storekey<key>:key1|STOREDIST=storedistkey<key>:key2)]"},
	"georadius_ro": {Since: "3.2.10", Complexity: "O(N+log(M)), N the members in the cells around and M those found", Summary: "The members in a circle around a point. Read-only: has no STORE option.", History: []string{"6.2.0 ANY", "7.0.0 units in upper case"}, Deprecated: "6.2.0 `GEOSEARCH` with the `BYRADIUS` argument",
		Args: "key:key0 longitude:dbl latitude:dbl radius:dbl unit(M|KM|FT|MI) [WITHCOORD] [WITHDIST] [WITHHASH] [count-block{COUNT=count:int [ANY@6.2.0]}] [order(ASC|DESC)]"},
	"georadiusbymember": {Since: "3.2.0", Complexity: "O(N+log(M)), N the members in the cells around and M those found", Summary: "The members in a circle around a member.", History: []string{"6.2.0 ANY", "7.0.0 units in upper case"}, Deprecated: "6.2.0 `GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments",
		Args: "key:key0 member radius:dbl unit(M|KM|FT|MI) [WITHCOORD] [WITHDIST] [WITHHASH] [count-block{COUNT=count:int [ANY]}] [order(ASC|DESC)] [store(STORE=storekey<key>:key1|STOREDIST=storedistkey<key>:key2)]"},
	"georadiusbymember_ro": {Since: "3.2.10", Complexity: "O(N+log(M)), N the members in the cells around and M those found", Summary: "The members in a circle around a member. Read-only: has no STORE option.", History: []string{"6.2.0 ANY", "7.0.0 units in upper case"}, Deprecated: "6.2.0 `GEOSEARCH` with the `BYRADIUS` and `FROMMEMBER` arguments",
		Args: "key:key0 member radius:dbl unit(M|KM|FT|MI) [WITHCOORD] [WITHDIST] [WITHHASH] [count-block{COUNT=count:int [ANY]}] [order(ASC|DESC)]"},
}
