# The API tables: types.txt and resources.txt become constant data of the api module.
GEN_SRCS_api += $(GEN)/api/api_schemas.cc $(GEN)/api/api_field_words.cc $(GEN)/api/api_resources.cc
$(GEN)/api/api_schemas.cc $(GEN)/api/api_field_words.cc $(GEN)/api/api_resources.cc &: embedded/api/generate.py embedded/api/types.txt embedded/api/resources.txt
	@echo "  GEN  api tables"; mkdir -p $(GEN)/api
	$(Q)$(LOCKED) sh -ec 'rm -rf $(GEN)/api.new; $(PYTHON) embedded/api/generate.py $(GEN)/api.new; mv $(GEN)/api.new/* $(GEN)/api/; rmdir $(GEN)/api.new'

# The packages that have typed views (src/kube/api/view.h).
API_VIEWS := metav1 corev1 batchv1 discoveryv1 policyv1 rbacv1 resourcev1 schedulingv1 apiregistrationv1
GEN_HDRS_api += $(API_VIEWS:%=$(GEN)/kube/api/%.h)
$(API_VIEWS:%=$(GEN)/kube/api/%.h) &: embedded/api/generate_views.py embedded/api/generate.py embedded/api/types.txt
	@echo "  GEN  api views"; mkdir -p $(GEN)/kube/api
	$(Q)$(LOCKED) sh -ec 'mkdir -p $(GEN)/views.new; $(PYTHON) -B $< $(GEN)/views.new $(API_VIEWS); mv $(GEN)/views.new/* $(GEN)/kube/api/; rmdir $(GEN)/views.new'
embedded/api/%: ;
