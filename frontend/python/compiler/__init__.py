"""Compiles the paper's Python subset to the IR of sfc. The module program has an overview."""
