# Files of embedded/ are turned into sources of a module. A rules.mk there may
#   - add to GEN_SRCS_<module> and GEN_HDRS_<module> files below $(GEN) (include path: "api/x.h" is
#     $(GEN)/api/x.h) and give the rules that make them; prefix a recipe that writes there with $(LOCKED);
#   - $(eval $(call embed_blob,<module>,<name>,<file>)): the bytes of <file> become
#     `std::string_view skerry::embedded::<name>()`, declared in "embedded/<name>.h".
define embed_blob
GEN_SRCS_$1 += $(GEN)/embedded/$2.S
GEN_HDRS_$1 += $(GEN)/embedded/$2.h
$(GEN)/embedded/$2.S: test/tools/embed.sh
	@mkdir -p $(GEN)/embedded; test/tools/embed.sh asm $2 > $$@.$$$$$$$$; mv $$@.$$$$$$$$ $$@
$(GEN)/embedded/$2.h: test/tools/embed.sh
	@mkdir -p $(GEN)/embedded; test/tools/embed.sh header $2 > $$@.$$$$$$$$; mv $$@.$$$$$$$$ $$@
$(OBJ)/gen/embedded/$2.o: $3
$(OBJ)/gen/embedded/$2.o: private BLOB_FILE := $3
endef
include $(wildcard embedded/*/rules.mk)
