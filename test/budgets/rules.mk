.PHONY: budgets-record
budgets-record: skerry ## measure instructions, allocations and idle memory, and write them to test/budgets/recorded.json (root)
	@for group in paths ingress idle; do \
	  BUDGETS=record SKERRY=$(abspath $(B)/skerry) PYTHONPATH=test test/budgets/$${group}_test.py; done
