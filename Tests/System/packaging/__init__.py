"""The packages on new Debian systems without Swift, the installation from a git URL, and Compose."""
