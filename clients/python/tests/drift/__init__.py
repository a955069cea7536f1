"""The adapters on other releases of their frameworks: real ones, and simulated ones that lack a private name."""

from testbed.packages import require

require("dev")
