package store

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"strings"
)

// maxProlog bounds the bytes before the root element of a listing.
const maxProlog = 64 << 10

var errNoListing = errors.New("its reply is not an S3 listing; check the endpoint and any proxy")

// requireListing checks the root element of a successful reply to a listing. The client would take any other XML
// document, such as a proxy's error page, for an empty listing.
func requireListing(response *http.Response) error {
	var head bytes.Buffer
	root, err := rootElement(io.TeeReader(io.LimitReader(response.Body, maxProlog), &head))
	response.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(&head, response.Body), response.Body}
	switch {
	case err != nil:
		return err
	case root == "Error": // The client reads an error only with such a status. Its code then decides about a retry.
		response.StatusCode = http.StatusBadRequest
	case !strings.HasPrefix(root, "List"): // Not all servers call it ListBucketResult.
		return classifiedError{errNoListing, doubtful}
	}
	return nil
}

func rootElement(r io.Reader) (string, error) {
	decoder := xml.NewDecoder(r)
	for {
		token, err := decoder.Token()
		if err == io.EOF {
			return "", io.ErrUnexpectedEOF
		}
		if err != nil {
			return "", err
		}
		if start, ok := token.(xml.StartElement); ok {
			return start.Name.Local, nil
		}
	}
}
