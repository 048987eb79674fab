package records

import (
	"fmt"
	"math/rand/v2"
)

// Size is the approximate length of a record, in bytes.
const Size = 600

// JSON returns a record that depends only on its number. It shrinks to about two thirds by itself, and to less than a
// third with a dictionary of others.
func JSON(number int) string {
	r := rand.New(rand.NewPCG(uint64(number), 0))
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	return fmt.Sprintf(`{"order":%d,"customer":"%x","status":"%s","warehouse":"%s","currency":"%s",`+
		`"total_in_cents":%d,`+
		`"shipping":{"carrier":"%s","tracking_number":"%x","signature_required":%t,"delivery_window":"morning"},`+
		`"payment":{"method":"%s","authorization":"%x","captured":true,"fraud_review":"passed automatically"},`+
		`"remarks":"Please leave the parcel with a neighbour if nobody answers the door, and send a text message.",`+
		`"links":{"self":"https://shop.example/api/v2/orders/%d",`+
		`"invoice":"https://billing.example/documents/%d.pdf"}}`,
		number, r.Uint64(), pick("pending", "shipped", "delivered", "returned"), pick("north", "south", "harbour"),
		pick("EUR", "USD", "JPY"), r.IntN(100_000), pick("post", "courier", "freight"), r.Uint64(), r.IntN(2) == 0,
		pick("card", "transfer", "voucher"), r.Uint64(), number, r.Uint32())
}
