package server

// Version is the release of this project.
const Version = "0.7.0"
