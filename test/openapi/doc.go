// Package openapi tests the OpenAPI document with the tools that its users have: kin-openapi
// validates it and the golden exchanges of httpapi, and oapi-codegen generates a client from it.
package openapi
