# The CustomResourceDefinitions of the add-ons, one in each file: skerry::embedded::definitions(), see app/server/definitions.h.
DEFINITIONS := $(sort $(wildcard embedded/definitions/*.yaml))
$(GEN)/embedded/definitions.pack: embedded/definitions/pack.sh embedded/definitions $(DEFINITIONS)
	@mkdir -p $(@D); sh embedded/definitions/pack.sh $(DEFINITIONS) >$@.$$$$ && mv $@.$$$$ $@
embedded/definitions/%: ;
$(eval $(call embed_blob,app,definitions,$(GEN)/embedded/definitions.pack))
