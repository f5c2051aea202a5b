# A second build of the files in files.txt, with every mutant as a run-time
# switch, under the unit tests of their modules: tests/mutants/README.md.
TRUST := $(B)/trust-mutants
TRUST_TOOL := tests/mutants/trust
TRUST_MODULES := ca signer auth pki
trust_patterns = $(wildcard $(shell sed -n 's/^$(1)\(src[^ ]*\).*/\1/p' $(TRUST_TOOL)/files.txt))
TRUST_SRCS := $(sort $(filter-out $(call trust_patterns,!),$(call trust_patterns,)))
TRUST_PROGRAMS := $(patsubst $(B)/tests/%,$(TRUST)/tests/unit/%, \
	$(foreach m,$(TRUST_MODULES),$(TESTS_$(m))))

# The plain object stands for the source and its headers.
$(TRUST_SRCS:%=$(TRUST)/%): $(TRUST)/%.c: $(B)/obj/%.o $(TRUST_TOOL)/generate.py $(TRUST_TOOL)/syntax.py
	@mkdir -p $(@D)
	@python3 -B $(TRUST_TOOL)/generate.py $*.c $@ $(ALL_CFLAGS) -w

# Undefined behavior ends the test, as it does in the lane `sanitizers`.  Fortification
# would rename calls that tests wrap, such as poll.
$(TRUST_SRCS:%.c=$(TRUST)/%.o): %.o: %.c $(TRUST_TOOL)/switch.h
	@echo "  CC    $<"
	@$(CC) $(ALL_CFLAGS) -I$(TRUST_TOOL) -w -O1 -g0 -U_FORTIFY_SOURCE \
		-fsanitize=undefined -fsanitize-undefined-trap-on-error -c -o $@ $<

trust_libs = $(foreach m,$(1) $(DEPS_$(1)), \
	$(if $(filter $(m),$(TRUST_MODULES)),$(TRUST)/$(m).a,$(call lib,$(m))))
define trust_rules
$(TRUST)/$(1).a: $(foreach f,$(call srcs_of,$(1)),$(if $(filter $(f),$(TRUST_SRCS)),$(TRUST),$(B)/obj)/$(f:.c=.o))
	@rm -f $$@
	@ar rcs $$@ $$^
$(filter $(TRUST)/tests/unit/$(1)/%,$(TRUST_PROGRAMS)): $(TRUST)/%: $(B)/obj/%.o $(HELP_$(1)) \
	$(B)/obj/$(TRUST_TOOL)/switch.o $(TEST_LIB) $(call trust_libs,$(1))
	$$(link) -s $$(LDFLAGS_$$(@F)) -lcmocka $(LIBS)
endef
$(foreach m,$(TRUST_MODULES),$(eval $(call trust_rules,$(m))))

.PHONY: trust-mutants
trust-mutants: $(TRUST_PROGRAMS)
	@python3 -B $(TRUST_TOOL)/run.py $(TRUST) $(TRUST_TOOL)/survivors.txt $(if $(FRESH),--fresh) \
		--sources $(TRUST_SRCS) --programs $(TRUST_PROGRAMS) --only $(FILES) \
		$(if $(EXCLUDED),--excluded) $(if $(BUDGET),--budget $(BUDGET))
