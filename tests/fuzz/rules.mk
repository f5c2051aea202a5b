# Fuzz targets.  To add one: write tests/fuzz/MODULE/fuzz_NAME.c with
# LLVMFuzzerTestOneInput (it links that module's library, with all that the
# module stands on), and put a few real inputs into tests/data/fuzz/NAME/.
# Sources it needs besides: FUZZ_HELP_NAME.
#
# `make test` replays the corpora, the sanitizers' lane too; `make fuzz` builds with
# libFuzzer too and runs each for FUZZ_SECONDS (of them, FUZZ='NAME...').
# What crashes is left in the corpus of its target.
FUZZ_TARGETS := $(subst /fuzz_,:,$(patsubst tests/fuzz/%.c,%,$(wildcard tests/fuzz/*/fuzz_*.c)))
FUZZ_HELP_wire_entry := $(wildcard tests/unit/wire/sample*.c)
FUZZ_HELP_wire_mesh := $(FUZZ_HELP_wire_entry)
FUZZ_HELP_wire_csr := $(FUZZ_HELP_wire_entry)
FUZZ_HELP_envelope := $(FUZZ_HELP_wire_entry)
FUZZ_HELP_kube_watch := tests/unit/kube/fake.c
# Entries that are signed, and applied with the real cryptography.
FUZZ_HELP_restore := tests/unit/pki/domain.c tests/unit/pki/nowhere.c
FUZZ_HELP_apply := $(FUZZ_HELP_restore) $(wildcard tests/fuzz/play_*.c)
FUZZ_HELP_offline_crls := $(FUZZ_HELP_restore)
FUZZ_HELP_token := tests/unit/auth/world.c tests/unit/rsa.c

# Each target in tests/fuzz/front plays a protocol: door.h.
FUZZ_DOORS := $(patsubst front:%,%,$(filter front:%,$(FUZZ_TARGETS)))
$(foreach d,$(FUZZ_DOORS),$(eval FUZZ_HELP_$(d) := tests/fuzz/door.c $(FUZZ_HELP_token)))
DOOR_WRAPS := $(addprefix -Wl$(comma)--wrap=,http_return http_work http_answer link_client \
	link_known link_served link_tls mailbox_unref auth_peer_key auth_peer_serial \
	jws_verify jws_has_mac probe_http probe_dns probe_alpn thread_start)

FUZZ_SECONDS ?= 60
FUZZ_NAMES := $(foreach t,$(FUZZ_TARGETS),$(lastword $(subst :, ,$(t))))
FUZZ ?= $(FUZZ_NAMES)
FUZZ_REPLAYS := $(FUZZ_NAMES:%=$(B)/tests/fuzz/replay_%)
FUZZ_PROGRAMS := $(FUZZ_NAMES:%=$(B)/tests/fuzz/fuzz_%)

fuzz_objs = $(patsubst %.c,$(B)/obj/%.o,tests/fuzz/$(2)/fuzz_$(1).c tests/fuzz/must.c $(FUZZ_HELP_$(1)))

define fuzz_rules # name, module
$(B)/tests/fuzz/replay_$(1): $$(call fuzz_objs,$(1),$(2)) $(B)/obj/tests/fuzz/replay.o $$(call libs_of,$(2))
$(B)/tests/fuzz/fuzz_$(1): $$(call fuzz_objs,$(1),$(2)) $$(call libs_of,$(2))
endef
$(foreach t,$(FUZZ_TARGETS),$(eval $(call fuzz_rules,$(lastword $(subst :, ,$(t))),$(firstword $(subst :, ,$(t))))))

# What only a door links.
fuzz_libs = $(LIBS) $(if $(filter %/fuzz/door.o,$^),$(DOOR_WRAPS))

$(FUZZ_REPLAYS):
	$(link) $(fuzz_libs)

$(FUZZ_PROGRAMS): $(B)/obj/tests/fuzz/memmove.o
	$(link) -fsanitize=fuzzer -Wl,--wrap=__asan_memmove $(fuzz_libs)

.PHONY: fuzz fuzz-programs fuzz-seeds
fuzz-programs: $(FUZZ:%=$(B)/tests/fuzz/fuzz_%)

# The build has a folder of its own: clang, and a sanitizer that gcc lacks.
fuzz:
	@command -v clang >/dev/null || { echo "fuzz needs clang and libFuzzer: apt-get install clang libclang-rt-14-dev" >&2; exit 1; }
	@$(MAKE) --no-print-directory B=build/fuzz CC=clang HARDEN=-fPIE \
		SAN=fuzzer-no-link,address,undefined fuzz-programs
	@for t in $(FUZZ); do \
		echo "== $$t, $(FUZZ_SECONDS) s"; \
		mkdir -p build/fuzz/corpus/$$t; \
		build/fuzz/tests/fuzz/fuzz_$$t -max_total_time=$(FUZZ_SECONDS) \
			-print_final_stats=1 -timeout=10 -rss_limit_mb=1500 \
			-artifact_prefix=tests/data/fuzz/$$t/ \
			build/fuzz/corpus/$$t tests/data/fuzz/$$t \
			2>build/fuzz/$$t.log && grep -E '^stat::number_of' build/fuzz/$$t.log || \
			{ tail -n 40 build/fuzz/$$t.log; exit 1; }; done

# The corpora whose inputs are made, anew.
$(B)/tests/fuzz/seeds: $(B)/obj/tests/fuzz/seeds.o $(patsubst %.c,$(B)/obj/%.o,tests/fuzz/must.c $(FUZZ_HELP_wire_entry) $(FUZZ_HELP_restore)) $(call libs_of,pki)
	@mkdir -p $(@D)
	@$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(LIBS)
fuzz-seeds: $(B)/tests/fuzz/seeds
	@mkdir -p $(FUZZ_NAMES:%=tests/data/fuzz/%)
	@$< tests/data/fuzz
