// Package codes has the names that programs act on, so that no program depends on the words of a sentence: the
// codes of errors, the reasons for a refusal, and the problems of a node. It imports no other package of Jeton.
package codes
