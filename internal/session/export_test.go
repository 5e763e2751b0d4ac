package session

var (
	OpenDoor      = openDoor
	AddressAdvice = addressAdvice
)
