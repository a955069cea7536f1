"""Operations that take several requests. They do no I/O, so both clients share them."""
