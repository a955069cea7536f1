"""The packages on new Debian systems without Swift, and the installation from a git URL."""
