"""Python's built-in behavior, written in the subset itself. It is compiled, and never run.

In the prelude, the operators on numbers are those of the IR: integers wrap, and // truncates. An
index into a list is not checked. The functions have no file in the IR, so an exception gets the
line of their caller. The module prelude_calls explains how the compiler finds them.
"""
