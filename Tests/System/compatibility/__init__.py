"""The clients on other interpreters, and under the tests of earlier releases and of other projects."""
