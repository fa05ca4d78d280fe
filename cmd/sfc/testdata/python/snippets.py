"""Writes the Python blocks of clients.md to buy.py, with the endpoint of the test."""

import os
import re
from pathlib import Path

blocks = re.findall(r"```python\n(.*?)```", Path("clients.md").read_text("utf-8"), re.DOTALL)
text = "\n".join(blocks).replace("http://127.0.0.1:8484", os.environ["SFC_ENDPOINT"])
Path("buy.py").write_text(text, "utf-8")
