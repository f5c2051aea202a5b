"""The lifecycle test; see README.md."""
