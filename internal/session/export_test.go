package session

var OpenDoor = openDoor
