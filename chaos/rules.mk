# Chaos tests: real nodes under faults.  See README.md in this directory.
PLANTED := $(B)/bin/quorated-planted

$(PLANTED): $(B)/obj/src/node/main.o $(B)/obj/tests/e2e/planted.o $(call libs_of,node)
	$(link) -Wl,--wrap=ca_apply,--wrap=merge_run $(LIBS)

.PHONY: chaos chaos-planted
chaos chaos-planted test-all: DEBIAN += haproxy iproute2

chaos: deps
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@B=$(B) chaos/run.sh -for $(or $(MINUTES),10)m -nodes $(or $(NODES),3) \
		-runs $(or $(LEDGER),$(B)/chaos/runs.jsonl) \
		$(if $(WINDOW),-window $(WINDOW)) $(if $(RESTORES),-restores) \
		$(if $(SEED),-seed $(SEED)) $(if $(PLAN),-plan $(PLAN))

chaos-planted: deps
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@B=$(B) chaos/check.sh
