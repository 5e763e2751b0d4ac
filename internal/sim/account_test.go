package sim_test

// The project and the secret key of the tests.
const (
	project = "11111111-1111-4111-8111-111111111111"
	token   = "22222222-2222-4222-8222-222222222222"
)

// body is a JSON object.
type body = map[string]any
