# The general categories of Unicode, for regular expressions.
GEN_SRCS_base += $(GEN)/base/unicode_categories.cc
$(GEN)/base/unicode_categories.cc: embedded/unicode/generate.py
	@mkdir -p $(@D); $(PYTHON) $< >$@.$$$$ && mv $@.$$$$ $@
embedded/unicode/%: ;
