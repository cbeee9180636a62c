// Package tokens manages the tokens of service accounts. It creates, rotates, renews, enrolls, imports, lists and
// revokes them. It also finds the credentials in a leaked text, and those that an offboarded user leaves behind.
//
// The package must not know guards or the rules of services, and it leaves verifying a token to package auth.
package tokens
