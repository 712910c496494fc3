# The third-party parts and their versions. The file changes only when one of them does.
COMPONENTS := $(GEN)/embedded/components.tsv
$(COMPONENTS): always | $(call http_libs,http source raft) $(TP)/bin/crun
	@mkdir -p $(@D); embedded/third_party/components.sh $(TP) > $@.$$$$; cmp -s $@.$$$$ $@ && rm $@.$$$$ || mv $@.$$$$ $@
# Their notices: skerry::embedded::licenses_zst(), declared in "embedded/licenses_zst.h".
$(GEN)/embedded/licenses.zst: embedded/licenses/collect.sh LICENSE NOTICE $(COMPONENTS)
	@sh embedded/licenses/collect.sh $(COMPONENTS) >$@.$$$$.txt; zstd -q -19 --rm $@.$$$$.txt -o $@.$$$$; mv $@.$$$$ $@
embedded/licenses/%: ;
LICENSE NOTICE: ;
$(eval $(call embed_blob,app,licenses_zst,$(GEN)/embedded/licenses.zst))
