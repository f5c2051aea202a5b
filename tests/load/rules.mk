# quorate-load, the load generator, and what else tests drive nodes with.
LOAD_OBJS := $(patsubst %,$(B)/obj/tests/load/%.o,main options csr books conn drive)
LOAD := $(B)/bin/quorate-load

$(LOAD): $(LOAD_OBJS) $(call libs_of,wire)
	$(link) $(LIBS)

# Says what nobody should say, to every port.
GARBAGE := $(B)/bin/quorate-garbage
$(GARBAGE): $(B)/obj/tests/load/garbage.o
	$(link) -lssl -lcrypto

# Anonymous clients that hold on to what they are given.
STRANGERS := $(B)/bin/quorate-strangers
$(STRANGERS): $(B)/obj/tests/load/strangers.o
	$(link) -lssl -lcrypto

# Puts certificates by the million into the directories of stopped nodes.
FILL := $(B)/bin/quorate-fill
$(FILL): $(patsubst %,$(B)/obj/tests/load/%.o,fill fill_node) $(call libs_of,node)
	$(link) $(LIBS)

# Prints another CA's certificates, for `quorate cert import`.
INVENTORY := $(B)/bin/quorate-inventory
$(INVENTORY): $(B)/obj/tests/load/inventory.o
	$(link) -lcrypto

LOAD_PROGRAMS := $(INVENTORY) $(LOAD) $(GARBAGE) $(STRANGERS) $(FILL)
