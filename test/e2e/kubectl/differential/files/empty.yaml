
---
# nothing
---
