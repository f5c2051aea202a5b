# This build with one more feature level: see next_levels.c.
NEXT_PROGRAMS := $(B)/bin/quorated-next $(B)/bin/quorate-next
NEXT_LEVELS := $(B)/obj/tests/releases/next_levels.o

$(B)/bin/quorated-next: $(B)/obj/src/node/main.o $(NEXT_LEVELS) $(call libs_of,node)
	$(link) $(LIBS)
$(B)/bin/quorate-next: $(B)/obj/src/cli/main.o $(NEXT_LEVELS) $(call libs_of,cli)
	$(link) $(LIBS)
