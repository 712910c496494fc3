.PHONY: test-shop
test-shop: skerry test-tools ## power off, replace and upgrade three machines under PostgreSQL, and print each outage (root)
	@SKERRY=$(abspath $(B)/skerry) TEST_TOOLS=$(abspath $(TEST_TOOLS)) PYTHONPATH=test test/shop/shop_test.py
