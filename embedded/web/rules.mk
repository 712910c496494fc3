# The web page, each file compressed: skerry::embedded::web_files(), declared in "embedded/web_files.h".
WEB_FILES := $(sort $(wildcard $(addprefix embedded/web/*.,html css js json svg)))
$(GEN)/embedded/web.pack: embedded/web/pack.py $(WEB_FILES)
	@mkdir -p $(@D); $(PYTHON) $^ >$@.$$$$ && mv $@.$$$$ $@
embedded/web/%: ;
$(eval $(call embed_blob,web,web_files,$(GEN)/embedded/web.pack))
