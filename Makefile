# quorate: one non-recursive Makefile.  `make help` lists the targets.
#
# Variables: SAN=address,undefined | thread (a build folder of its own),
# CC, PREFIX, LIBDIR, DESTDIR, SEEDS (simulator), KEEP=1 (demo), V=1 (demo, test).

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
MAKEFLAGS += --no-builtin-rules

PREFIX ?= /usr/local
LIBDIR ?= $(PREFIX)/lib
VERSION := 1.4.0
CC := $(if $(filter default,$(origin CC)),gcc,$(CC))

empty :=
comma := ,
B := build$(if $(SAN),/$(subst $(comma),-,$(SAN)))
WARN := -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wmissing-prototypes \
	-Wformat=2 -Wvla -Werror=enum-conversion $(if $(CI),-Werror)
# No -ftrivial-auto-var-init: gcc 12 clears "padding" at wrong offsets of a
# struct that holds an array of structs, and so destroys what it was given.
# The same sources give the same bytes, wherever they lie.
HARDEN := -fstack-protector-strong -fPIE -ffile-prefix-map=$(CURDIR)=. \
	$(if $(SAN),,-D_FORTIFY_SOURCE=2)
# Without -fno-sanitize-recover, UBSan prints a report and the program passes.
SANITIZE := $(if $(SAN),-fsanitize=$(SAN) -fno-sanitize-recover=all)
# With sanitizers these compile in half the time, and reports still name lines.
CFLAGS ?= $(if $(SAN),-O1 -g1,-O2 -g)
# Debian 12's own compilers, which build the packages and the programs for the other
# architecture, know C23 only by its draft's name.
STD := -std=$(shell $(CC) -std=c23 -E -x c /dev/null >/dev/null 2>&1 && echo c23 || echo c2x)
ALL_CFLAGS = $(STD) -D_GNU_SOURCE -DQUORATE_VERSION='"$(VERSION)"' \
	$(WARN) $(HARDEN) $(CFLAGS) -Isrc -Iraft -Iinclude -I$(B)/gen \
	-isystem /usr/include/p11-kit-1 -pthread \
	$(if $(SAN),$(SANITIZE) -fno-omit-frame-pointer -DQUORATE_SANITIZED)
ALL_LDFLAGS = -pie -Wl,-z,relro,-z,now -pthread $(LDFLAGS) $(SANITIZE)

# From layers.txt: the modules of src/, and in DEPS_NAME all that each links with.
LAYERS := $(shell awk -F' *[|] *' 'sub(/^module +src\//, "", $$1) \
	{ gsub(/ +/, ":", $$2); print $$1 ":" $$2 }' layers.txt)
define layer
MODULES += $(firstword $(1))
DEPS_$(firstword $(1)) := $(sort $(foreach d,$(wordlist 2,$(words $(1)),$(1)),$(d) $(DEPS_$(d))))
endef
MODULES :=
$(foreach row,$(LAYERS),$(eval $(call layer,$(subst :, ,$(row)))))

LIBS := -ljansson -lyaml -lutf8proc -lnghttp2 -levent_openssl \
	-levent_pthreads -levent -lnng -llmdb -lprotobuf-c -lseccomp -lssl \
	-lcrypto -lsodium -lresolv

# A recipe for a program of the objects and libraries that it stands on; what
# follows it in a rule is for the linker.
define link
@mkdir -p $(@D)
@echo "  LD    $@"
@$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group $(sort $(filter %.a,$^)) -Wl,--end-group
endef

# Files in folders $(1), at any depth, whose names match $(2).
files_in = $(sort $(shell find $(wildcard $(1)) /dev/null -type f -name '$(2)'))

lib = $(B)/lib/$(1).a
libs_of = $(call lib,$(1)) $(foreach d,$(DEPS_$(1)),$(call lib,$(d)))
# Objects of a module: every source but a program's main.
srcs_of = $(filter-out %/main.c,$(call files_in,$(if $(filter raft,$(1)),raft,src/$(1)),*.c))
objs_of = $(patsubst %.c,$(B)/obj/%.o,$(call srcs_of,$(1)))

BINS := $(B)/bin/quorated $(B)/bin/quorate $(B)/bin/quorate-convert

.PHONY: all help deps demo test test-all check lint sanitize fuzz bench bench-snapshot chaos interop mesh mesh-full kms \
	install install-manual clean format sim e2e
all: $(BINS)

# ---- Libraries --------------------------------------------------------------

# What every unit test is linked with: tests/unit/test.h.
TEST_LIB := $(B)/lib/test.a
$(TEST_LIB): $(patsubst %.c,$(B)/obj/%.o,$(wildcard tests/unit/*.c))
	@mkdir -p $(@D)
	@rm -f $@
	@ar rcs $@ $^
# For those whose allocations fail: tests/unit/faults.h.
FAULTS := -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strdup
# For those whose calls into other libraries fail: tests/unit/failing.h.
failing = $(shell sed -n 's/^FAILS[A-Z_]*[^A-Za-z_]\([A-Za-z0-9_]*\),.*/-Wl,--wrap=\1/p' tests/unit/$(1).c)

define module_rules
$(B)/lib/$(1).a: $$(call objs_of,$(1))
	@mkdir -p $$(@D)
	@rm -f $$@
	@ar rcs $$@ $$^
.PHONY: lib-$(1) unit-$(1)
lib-$(1): $(B)/lib/$(1).a
TESTS_$(1) := $$(patsubst tests/unit/%.c,$(B)/tests/%,$$(call files_in,tests/unit/$(1),test_*.c))
# A test folder's other sources are helpers, linked into each of its tests.
HELP_$(1) := $$(patsubst %.c,$(B)/obj/%.o,$$(filter-out $$(call files_in,tests/unit/$(1),test_*.c),$$(call files_in,tests/unit/$(1),*.c)))
$$(TESTS_$(1)): $(B)/tests/%: $(B)/obj/tests/unit/%.o $$(HELP_$(1)) $$(TEST_LIB) $$(call libs_of,$(1))
	@mkdir -p $$(@D)
	@echo "  LD    $$@"
	@$(CC) $$(ALL_LDFLAGS) -o $$@ $$(filter %.o,$$^) -Wl,--start-group $$(TEST_LIB) $$(call libs_of,$(1)) -Wl,--end-group $$(LDFLAGS_$$(@F)) -lcmocka $$(LIBS)
unit-$(1): $$(TESTS_$(1))
	@set -e; for t in $$(TESTS_$(1)); do echo "== $$$$t"; $$(RUN) $$$$t; done
ALL_TESTS += $$(TESTS_$(1))
endef
$(foreach m,raft $(MODULES),$(eval $(call module_rules,$(m))))

# -MT: the list of headers holds however a later make spells B.
$(B)/obj/%.o: %.c
	@mkdir -p $(@D)
	@echo "  CC    $<"
	@$(CC) $(ALL_CFLAGS) $(CFLAGS_$(notdir $*)) -MMD -MP -MT '$$(B)/obj/$*.o' -c -o $@ $<

# Another VERSION is another text in these.
$(patsubst %.c,$(B)/obj/%.o,$(shell grep -rl --include=*.c QUORATE_VERSION src tools tests)): Makefile

# The page's files and the runbooks are in it.
$(patsubst %.c,$(B)/obj/%.o,$(call files_in,src/front,browser.c)): $(call files_in,src/page docs/runbooks,*)

# The command writes the chart and Istio's files, so they are in it: src/cli/install/deploy.h.
DEPLOYED := $(sort $(wildcard deploy/istio/* deploy/helm/quorate/*.* deploy/helm/quorate/*/*))
$(B)/gen/deploy.c: tools/embed.sh $(DEPLOYED) $(sort $(dir $(DEPLOYED)))
	@mkdir -p $(@D)
	@echo "  GEN   $@"
	@tools/embed.sh $(DEPLOYED) >$@.new && mv $@.new $@
$(B)/obj/gen/deploy.o: $(B)/gen/deploy.c src/cli/install/deploy.h
	@mkdir -p $(@D)
	@$(CC) $(ALL_CFLAGS) -c -o $@ $<
$(call lib,cli): $(B)/obj/gen/deploy.o

# Generated protobuf code: included by src/wire only, compiled without our
# warnings.
GEN := $(B)/gen/quorate.pb-c
$(GEN).c $(GEN).h &: src/wire/quorate.proto
	@mkdir -p $(@D)
	@echo "  GEN   $(GEN).c"
	@protoc-c -Isrc/wire --c_out=$(B)/gen src/wire/quorate.proto
$(B)/obj/gen/quorate.pb-c.o: $(GEN).c
	@mkdir -p $(@D)
	@$(CC) $(STD) -D_GNU_SOURCE $(HARDEN) $(CFLAGS) -I$(B)/gen $(SANITIZE) -c -o $@ $<
$(call objs_of,wire): $(GEN).h
$(call lib,wire): $(B)/obj/gen/quorate.pb-c.o
$(patsubst %.c,$(B)/obj/%.o,$(call files_in,tests/unit/wire,*.c)): $(GEN).h

# ---- Programs ---------------------------------------------------------------

$(B)/bin/quorated: $(B)/obj/src/node/main.o $(call libs_of,node)
$(B)/bin/quorate: $(B)/obj/src/cli/main.o $(call libs_of,cli)
$(B)/bin/quorate-convert: $(B)/obj/src/convert/main.o $(call libs_of,convert)
# For demos and tests: `all` leaves it out, and it is not installed.
DEV_TOKEN := $(B)/bin/quorate-dev-token
$(DEV_TOKEN): $(B)/obj/tools/devtoken/main.o $(call libs_of,auth)
BINS += $(DEV_TOKEN)
# Fills the tables of the reference pages; not installed either.
DOCGEN := $(B)/bin/quorate-docgen
$(DOCGEN): $(B)/obj/tools/docgen/main.o $(B)/obj/tools/docgen/schema.o $(call libs_of,cli)
BINS += $(DOCGEN)
$(BINS):
	$(link) $(LIBS)

# For other people's programs: one object in which only the API's names are
# global, so that none of ours meets one of theirs.
LIBQUORATE := $(B)/lib/libquorate.a
LIBQUORATE_NEEDS := -lnghttp2 -levent_openssl -levent -ljansson -lprotobuf-c \
	-lssl -lcrypto -lsodium
paren := (
API := $(shell grep -o '\bquorate_[a-z_]*[$(paren)]' include/quorate.h | tr -d '$(paren)' | sort -u)
$(LIBQUORATE): $(call libs_of,client) include/quorate.h
	@echo "  AR    $@"
	@$(CC) -r -nostdlib -o $(B)/lib/quorate.o $(addprefix -Wl$(comma)-u$(comma),$(API)) \
		-Wl,--start-group $(filter %.a,$^) -Wl,--end-group
	@objcopy $(addprefix --keep-global-symbol=,$(API)) $(B)/lib/quorate.o
	@rm -f $@
	@ar rcs $@ $(B)/lib/quorate.o

-include $(shell find $(B)/obj -name '*.d' 2>/dev/null)

clean:
	rm -rf build

# ---- What is installed --------------------------------------------------------

# Debian's names.  A system without apt is searched by the table in tools/deps.sh.
TO_BUILD := build-essential protobuf-c-compiler libprotobuf-c-dev \
	libssl-dev libnng-dev liblmdb-dev libsodium-dev libnghttp2-dev \
	libevent-dev libjansson-dev libyaml-dev libp11-kit-dev libseccomp-dev \
	libutf8proc-dev
TO_DEMO := $(TO_BUILD) openssl curl jq procps util-linux
DEBIAN := $(TO_DEMO) pkg-config libcurl4-openssl-dev libcmocka-dev softhsm2 git python3

# For pods with networks of their own, and Envoy.
mesh mesh-full test-all: DEBIAN += iproute2 iptables python3-pip
# The name server of real pods.
mesh-full test-all: DEBIAN += dnsmasq-base
# A witness of the log has its key in an agent.
interop test-all: DEBIAN += openssh-client
# pkilint is installed into a virtual environment.
interop test-all: DEBIAN += python3-venv
# Clients of EST and ACME, and a name server for tests.
interop test-all: DEBIAN += strongswan-pki libstrongswan-standard-plugins certbot lego uacme pebble iproute2
interop test-all: DEBIAN += python3-hvac apache2-bin
# For the model of offline issuance.
test-all: DEBIAN += spin
# A TPM, in a network namespace.
kms: DEBIAN += swtpm iproute2
# For the page.
test-all: DEBIAN += chromium

# The linters that Debian 12 and 13 package, and what installs the others.
lint lint-new test-all: DEBIAN += clang-format clang-tidy shellcheck python3-venv \
	$(if $(shell command -v npm),,npm)
lint: DEBIAN += cppcheck mandoc universal-ctags
format: DEBIAN += clang-format python3-venv
# In CI a skip fails, so `make test` needs what it otherwise does without.
test-all $(if $(CI),test): DEBIAN += haproxy systemd

deb test-all: DEBIAN += debhelper
# For machines in folders.
check-production test-all: DEBIAN += debootstrap systemd-container

# Quiet where nothing is missing.  Needs root only if something is.
DEPS = CC='$(CC)' CFLAGS='$(CFLAGS)' LDFLAGS='$(LDFLAGS)' tools/deps.sh
deps:
	@$(DEPS) $(DEBIAN)

-include deploy/rules.mk

# ---- Tests ----------------------------------------------------------------------

-include $(wildcard tests/unit/*/rules.mk) $(wildcard tests/trace/rules.mk) \
	$(wildcard tests/sim/rules.mk) $(wildcard tests/simstore/rules.mk) \
	$(wildcard tests/raft/*.mk) $(wildcard tests/mutants/rules.mk) \
	$(wildcard tests/mutants/trust/rules.mk) \
	$(wildcard tests/fuzz/rules.mk) $(wildcard tests/bench/rules.mk) \
	$(wildcard tests/load/rules.mk) $(wildcard tests/traitor/rules.mk) \
	$(wildcard tests/releases/rules.mk) $(wildcard chaos/rules.mk)

# What scripts on real nodes run.
NODE_PROGRAMS = $(BINS) $(TRACE_CHECK) $(LOAD_PROGRAMS) $(TRAITOR) $(PLANTED) \
	$(NEXT_PROGRAMS) $(LIBQUORATE)

# Put before $(MAKE), it shows the build as one line.
PROGRESS = $(if $(filter 1,$(V)),,tools/progress.sh $(B)/build.log)

# `deps` runs first and alone: what it installs decides how the rest builds.
demo:
	@$(DEPS) $(TO_DEMO)
	@$(PROGRESS) $(MAKE) -s --no-print-directory -j$$(nproc) all $(DEV_TOKEN)
	@B=$(B) KEEP=$(KEEP) tests/demo/demo.sh

# tests/run builds what its lanes need (tests/lanes.txt).
test: deps
	@$(PROGRESS) $(MAKE) -s --no-print-directory -j$$(nproc) node-programs
	@tests/run $(B) $(or $(STAGES),quick)
test-all: deps
	@tests/run $(B) $(LANE) $(STAGES) $(if $(BUT),--but '$(BUT)') $(if $(UNTIL),--until $(UNTIL))

.PHONY: check-bare check-production
check-bare:
	@STAGES='$(STAGES)' tests/bare.sh $(SUITE)
check-production: deps
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs deb
	@B=$(B) SUITE=$(SUITE) tests/production.sh

# TSan takes the modules that start threads, and any other test that starts one.
THREADED := base net store mesh http acme_validation front client kube node cli
THREADED_TESTS := $(foreach m,$(THREADED),$(TESTS_$(m))) $(patsubst tests/unit/%.c,$(B)/tests/%, \
	$(shell grep -rlsE --include='test_*.c' 'pthread_create|thread_start' tests/unit))
# These take most of TSan's time, and run in the lane `deep`.
SLOW_THREADED := $(addprefix $(B)/tests/,cli/test_migrate_plan \
	$(addprefix store/test_,summary power large heal snapshot))

# Those with unit tests list them for tests/run.
.PHONY: test-programs node-programs unit-programs threaded-programs mutant-programs
test-programs: node-programs unit-programs mutant-programs
node-programs: $(NODE_PROGRAMS)
mutant-programs: $(MUTANT_PROGRAMS) $(DIFF)
unit-programs: $(ALL_TESTS) $(FUZZ_REPLAYS) $(SIM_PROGRAM) $(SIM_STORE) $(CONFORMANCE)
	@printf '%s\n' $(filter-out $(EXAMPLE),$(sort $(ALL_TESTS))) >$(B)/unit-tests
threaded-programs: $(THREADED_TESTS)
	@printf '%s\n' $(filter-out $(SLOW_THREADED),$^) >$(B)/unit-tests
	@printf '%s\n' $(SLOW_THREADED) >$(B)/slow-tests

.PHONY: traitor
traitor: deps
	@$(MAKE) --no-print-directory -j$$(nproc) test-programs
	@$(if $(LIES)$(SEED)$(MINUTES),B=$(B) LIES='$(LIES)' SEED='$(SEED)' \
		MINUTES='$(MINUTES)' tests/e2e/attacks/traitor.sh,B=$(B) tests/traitor/attacks.sh)

# ---- Checks ---------------------------------------------------------------------

SOURCES = $(call files_in,raft include src tools tests,*.[ch])

check: test-all lint sanitize

# The linters on files added after 1.0.0, committed or not.
.PHONY: lint-new
lint-new: deps $(GEN).h
	@tests/lint/new.sh $(CC) $(ALL_CFLAGS)

lint: lint-new all
	@tests/lint/layers.sh
	@tests/lint/calls.sh $(B)
	@tests/lint/docs.sh
	@tests/lint/way.sh
	@tests/lint/style.sh $(SOURCES)
	@$(MAKE) --no-print-directory docs-check
	@$(MAKE) --no-print-directory SAN= CFLAGS="-O1 -fanalyzer -Wno-analyzer-malloc-leak" \
		B=build/analyzer CI=1 all

# Every unit test and a short simulation under each sanitizer; the Makefile
# builds each in a folder of its own.
sanitize: deps
	@for san in address,undefined thread; do \
		$(MAKE) --no-print-directory SAN=$$san sanitized-tests || exit 1; done

.PHONY: sanitized-tests
sanitized-tests:
	@CI= DIFF_SEEDS=100 tests/run $(B) unit corpora simulator conformance differential

interop mesh mesh-full kms: deps
	@tests/run $(B) $@

e2e: deps
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@$(if $(SCRIPT),B=$(B) tests/e2e/*/$(SCRIPT).sh,$(MAKE) --no-print-directory test-all STAGES=end-to-end)

.PHONY: lifecycle
lifecycle: deps
	@$(MAKE) --no-print-directory -j$$(nproc) all $(DEV_TOKEN)
	@B=$(B) tests/lifecycle/run $(addprefix --seed ,$(SEED)) $(addprefix --minutes ,$(MINUTES))

.PHONY: lifecycle-planted
lifecycle-planted: deps
	@$(MAKE) --no-print-directory -j$$(nproc) all $(DEV_TOKEN)
	@B=$(B) tests/lifecycle/planted.sh
# The changed file comes first, so the linker takes it in place of the library's.
$(B)/planted/%/quorated: $(B)/obj/$(B)/planted/%/error.o $(B)/obj/src/node/main.o $(call libs_of,node)
	$(link) $(LIBS)

# Ten years, in a quarter of an hour or so.
.PHONY: years
years: deps
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@B=$(B) YEARS=$(or $(YEARS),10) tests/e2e/keys/years.sh
	@B=$(B) WEEKS=53 tests/e2e/corporate/corporate_year.sh

# Reference pages: their tables are filled from the tables of the code.  And the
# chart installs the version that it comes with.
CHART := deploy/helm/quorate/Chart.yaml
PAGES = $(wildcard docs/reference/man/*.[0-9]) docs/reference/metrics.md docs/reference/log-events.md docs/reference/audit-events.md \
	docs/runbooks/health-checks.md
SCHEMA := docs/reference/quorate.schema.json

.PHONY: docs docs-check
docs: $(DOCGEN)
	@for p in $(PAGES); do $(DOCGEN) <$$p >$(B)/page.new || exit 1; \
		cmp -s $(B)/page.new $$p || { cp $(B)/page.new $$p; echo "  DOCS  $$p"; }; done
	@$(DOCGEN) schema >$(B)/page.new && cp $(B)/page.new $(SCHEMA)

docs-check: $(DOCGEN)
	@bad=0; for p in $(PAGES); do $(DOCGEN) <$$p | diff -u $$p - || \
		{ echo "$$p: not what the tables give; run make docs"; bad=1; }; done; \
		$(DOCGEN) schema | diff -u $(SCHEMA) - || \
		{ echo "$(SCHEMA): not what the tables give; run make docs"; bad=1; }; \
		for k in version appVersion; do grep -qx "$$k: $(VERSION)" $(CHART) || \
		{ echo "$(CHART): $$k is not $(VERSION)"; bad=1; }; done; \
		grep -qF 'image.version=$(VERSION) ' Dockerfile || \
		{ echo "Dockerfile: the version is not $(VERSION)"; bad=1; }; \
		exit $$bad

format: deps
	@tests/lint/new_files.sh | grep -zxF $(SOURCES:%=-e %) | xargs -0r tests/lint/tools/clang-format -i

# Programs, the manual, libquorate with its header and pkg-config file.
install: all $(LIBQUORATE) install-manual
	install -d $(addprefix $(DESTDIR)$(PREFIX)/,bin include) $(DESTDIR)$(LIBDIR)/pkgconfig
	install -m 755 $(B)/bin/quorated $(B)/bin/quorate $(B)/bin/quorate-convert \
		deploy/quorate-transit $(DESTDIR)$(PREFIX)/bin
	install -m 644 include/quorate.h $(DESTDIR)$(PREFIX)/include
	install -m 644 $(LIBQUORATE) $(DESTDIR)$(LIBDIR)
	printf '%s\n' 'prefix=$(PREFIX)' 'Name: quorate' \
		'Description: certificates from a quorate trust domain' \
		'Version: $(VERSION)' 'Cflags: -I$${prefix}/include' \
		'Libs: -L$(LIBDIR) -lquorate $(LIBQUORATE_NEEDS)' \
		>$(DESTDIR)$(LIBDIR)/pkgconfig/quorate.pc

# What is the same on every architecture.  The files that messages name keep the paths
# that they have here, under share/doc/quorate.
MANUAL := README.md CHANGELOG.md SECURITY.md LICENSE \
	$(filter-out docs/internals,$(wildcard docs/*)) \
	$(addprefix deploy/,README.md haproxy.cfg helm istio prometheus systemd)
install-manual: $(B)/bin/quorate
	install -d $(addprefix $(DESTDIR)$(PREFIX)/share/,doc/quorate man/man1 man/man5 man/man8)
	tar -ch --hard-dereference --mode=u=rwX,go=rX -f - $(MANUAL) | \
		(umask 022 && tar -x --no-same-owner -f - -C $(DESTDIR)$(PREFIX)/share/doc/quorate)
	for s in 1 5 8; do install -m 644 docs/reference/man/*.$$s \
		$(DESTDIR)$(PREFIX)/share/man/man$$s || exit 1; done
	for s in bash:bash-completion/completions/quorate \
		zsh:zsh/site-functions/_quorate \
		fish:fish/vendor_completions.d/quorate.fish; do \
		f=$(DESTDIR)$(PREFIX)/share/$${s#*:}; install -d $${f%/*} && \
		$(B)/bin/quorate completion $${s%%:*} >$$f || exit 1; done

help:
	@echo "make [all]     build quorated, quorate and quorate-convert into build/bin"
	@echo "make install   programs, the manual, alerts, libquorate; DESTDIR, PREFIX"
	@echo "make image     a container image (OCI archive) and its SBOMs (SPDX)"
	@echo "make portable  archives of a quorate that needs only the C library;"
	@echo "               both are for ARCHES='amd64 arm64', or one of them"
	@echo "make deb       Debian packages: daemon, command, library; SUITE=trixie"
	@echo "               builds them in a Debian 13 chroot, as root"
	@echo "make release   all of that, chart and signed checksums: KEY=FILE (deploy/README.md)"
	@echo "make publish   push that release's image and chart: REGISTRY=HOST/PATH"
	@echo "make check-release  test that image and those archives, with qemu-user, as root"
	@echo "make check-upgrade  upgrade past releases' packages to those, under load, as root"
	@echo "make deps      install what is missing with apt; without apt, list it"
	@echo "make clean     remove build/"
	@echo
	@echo "make years     simulate ten years of a trust domain; YEARS=n"
	@echo "make demo      three clusters on loopback; KEEP=1 leaves them running"
	@echo "make test      the tests for every change; STAGES='unit simulator' picks stages"
	@echo "make test-all  all but kms, from tests/lanes.txt: LANE='lint raft';"
	@echo "               CI=true fails on a skip that tests/skips.txt does not list"
	@echo "make check     test-all, lint and sanitize"
	@echo "make check-bare  demo and test in a fresh Debian 12 chroot, as root;"
	@echo "               SUITE=trixie is 13, STAGES as for test"
	@echo "make check-production  run the production tutorial in containers, as root"
	@echo "make format    format the C files that were added after 1.0.0"
	@echo "make lint-new  run the linters on the files that were added after 1.0.0,"
	@echo "               committed or not; FILES='src/ca tests/e2e/x.sh' narrows it"
	@echo "make lint      before a release: lint-new, and on all C: layers, lengths,"
	@echo "               clang-tidy, cppcheck, gcc -fanalyzer; and the manual's checks"
	@echo "make sanitize  every unit test, corpus and simulator under ASan+UBSan, then TSan;"
	@echo "               make test-all LANE=sanitizers is the part that CI runs"
	@echo
	@echo "make unit-X    unit tests of one module: raft, ca, wire, ..."
	@echo "make sim       the simulator: SEEDS=n, or SEED=s to replay one,"
	@echo "               or SEED=s TRACE=file for its trace"
	@echo "make sim-store the simulator with the real store, on a disk that loses writes"
	@echo "make raft-mutants  delete each guard of raft/ in turn: a test must notice;"
	@echo "               ALL=1 runs every test suite, JUDGES=sim one; GUARDS='A B' picks guards"
	@echo "make trust-mutants  the same for ca/apply, signer, auth and the chain checks of pki;"
	@echo "               FILES=src/auth narrows it (needs clang-tidy; tests/mutants/README.md)"
	@echo "make raft-trace-check FILE=f  check a trace against the Raft specification"
	@echo "               FILE='a b c' merges the traces of single nodes"
	@echo "make raft-conformance  etcd's own scripts through our core (needs Go 1.27)"
	@echo "make raft-diff  our core and etcd's under the same random schedules: SEEDS=n,"
	@echo "               or SEED=s to replay one; STEPS=500 (needs Go 1.27)"
	@echo "make e2e       scripts on real nodes; SCRIPT=revoke: one of tests/e2e"
	@echo "make interop   Istio's own client, log verifiers, a log witness, a SIEM,"
	@echo "               and enrollment clients against real nodes (needs Go 1.27)"
	@echo "make mesh      real API servers, Istio and Envoy; the first run builds them"
	@echo "make mesh-full  real pods of our image in two clusters, SPIRE and cert-manager,"
	@echo "               as root; make test-all STAGES=pods runs only the pods"
	@echo "make kms       root and operator keys in swtpm, an AWS KMS emulator and Transit"
	@echo "make chaos     real nodes under faults: MINUTES=m NODES=5 SEED=s (chaos/README.md)"
	@echo "make lifecycle  the manual's procedures in random order: MINUTES=m, or SEED=s"
	@echo "make traitor   the regression tests of past attacks; or a member that lies"
	@echo "               at random: SEED=1 MINUTES=10"
	@echo "make chaos-planted  check that each chaos rule finds planted errors"
	@echo "make fuzz      libFuzzer on each parser: FUZZ_SECONDS=n, FUZZ='wire_csr ...'"
	@echo "make bench     figures as JSON lines: FIGURES='issue_core size'"
	@echo "make bench-snapshot  a node joins a large cluster: RECORDS=5000000"
	@echo
	@echo "make docs      fill the generated tables of docs/reference"
	@echo
	@echo "SAN=address,undefined or SAN=thread builds in its own directory;"
	@echo "CC, CFLAGS, LDFLAGS as usual; B=FOLDER in place of build;"
	@echo "V=1 shows each file that make demo and make test build."

compile_commands.json: Makefile
	@printf '[' > $@; sep=; for f in $(filter %.c,$(SOURCES)); do \
		printf '%s\n{"directory":"%s","file":"%s","command":"%s -c %s"}' \
		"$$sep" "$(CURDIR)" "$$f" "$(CC) $(subst ",\\\",$(ALL_CFLAGS))" "$$f"; \
		sep=,; done >> $@; printf '\n]\n' >> $@
