package main

// The image has no zone database, so TZ would be ignored, and a local time would be read as UTC.
// This database is used only for a zone that the machine lacks.
import _ "time/tzdata"
