/* test_mesh.c -- what nodes send each other, and what Istio's agents send. */
#include "damage.h"

TEST(mesh_messages_come_back)
{
	for (uint64_t seed = 0; seed < ROUNDS; seed++) {
		FREED struct buf a = {0}, b = {0}, told = {0}, heard = {0};
		static struct wire_mesh in, out;
		struct wire_memory *mem;
		struct sample s;

		sample_init(&s, seed);
		s.promises = true;
		sample_mesh(&s,
		    seed % 6 == 0 ? WIRE_STALLED
				  : (enum wire_mesh_kind)(seed % 6),
		    &in);
		MUST(wire_mesh_encode(&a, &in, &err));
		if (wire_mesh_decode(buf_span(&a), &out, &mem, &err) != E_OK)
			fail_msg("seed %d: %s", (int)seed, err.text);
		tell_mesh(&told, &in);
		tell_mesh(&heard, &out);
		assert_same(&told, &heard);
		MUST(wire_mesh_encode(&b, &out, &err));
		assert_same(&a, &b);
		wire_free(mem);
		sample_free(&s);
	}
}

TEST(a_removal_notice_is_a_hello_that_asks_for_nothing)
{
	/* Field 3 has field 1, which is 2^64-1, and field 4. */
	static const uint8_t head[] = {
	    0x08, 255, 255, 255, 255, 255, 255, 255, 255, 255, 1, 0x22};

	for (unsigned bits = 0; bits < 8; bits++) {
		const struct wire_removal said = {
		    (bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0};
		struct wire_mesh m = {.kind = WIRE_REMOVAL, .u.removal = said};
		FREED struct buf b = {0};
		struct wire_memory *mem;

		MUST(wire_mesh_encode(&b, &m, &err));
		assert_in_range(b.len, 2 + sizeof(head), 32);
		assert_int_equal(b.p[0], 0x1a);
		assert_memory_equal(b.p + 2, head, sizeof(head));
		MUST(wire_mesh_decode(buf_span(&b), &m, &mem, &err));
		assert_int_equal(m.kind, WIRE_REMOVAL);
		assert_memory_equal(&m.u.removal, &said, sizeof(said));
		wire_free(mem);
	}
}

TEST(configurations_come_back)
{
	for (uint64_t seed = 0; seed < ROUNDS; seed++) {
		struct raft_conf_state in, out;
		FREED struct buf a = {0}, told = {0}, heard = {0};
		struct wire_memory *mem;
		struct sample s;

		sample_init(&s, seed);
		sample_conf(&s, &in);
		MUST(wire_conf_state_encode(&a, &in, &err));
		MUST(wire_conf_state_decode(buf_span(&a), &out, &mem, &err));
		tell_conf(&told, &in);
		tell_conf(&heard, &out);
		assert_same(&told, &heard);
		wire_free(mem);
		sample_free(&s);
	}
}

TEST(an_empty_configuration_is_no_bytes)
{
	struct raft_conf_state c = {0};
	struct wire_memory *mem;
	FREED struct buf b = {0};

	MUST(wire_conf_state_encode(&b, &c, &err));
	assert_int_equal(b.len, 0);
	MUST(wire_conf_state_decode(buf_span(&b), &c, &mem, &err));
	wire_free(mem);
}

TEST(csr_requests_come_back)
{
	for (uint64_t seed = 0; seed < ROUNDS; seed++) {
		struct wire_csr_request in, out;
		FREED struct buf a = {0}, told = {0}, heard = {0};
		struct wire_memory *mem;
		struct sample s;

		sample_init(&s, seed);
		sample_csr(&s, &in);
		MUST(wire_csr_request_encode(&a, &in, &err));
		MUST(wire_csr_request_decode(buf_span(&a), &out, &mem, &err));
		tell_csr(&told, &in);
		tell_csr(&heard, &out);
		assert_same(&told, &heard);
		wire_free(mem);
		sample_free(&s);
	}
}

TEST(csr_chains_come_back)
{
	for (size_t n = 0; n <= 65; n++) {
		struct span chain[65], *out;
		struct wire_memory *mem;
		struct sample s;
		FREED struct buf b = {0};
		enum code rc;
		size_t got;

		sample_init(&s, n);
		for (size_t i = 0; i < n; i++)
			chain[i] = sample_name(&s, 3000);
		MUST(wire_csr_response_encode(&b, chain, n, &err));
		rc = wire_csr_response_decode(
		    buf_span(&b), &out, &got, &mem, NULL);
		assert_int_equal(rc, n <= 64 ? E_OK : E_INVAL);
		assert_int_equal(got, rc == E_OK ? n : 0);
		assert_true((out != NULL) == (rc == E_OK));
		for (size_t i = 0; i < got; i++)
			assert_true(span_eq(out[i], chain[i]));
		wire_free(mem);
		sample_free(&s);
	}
}

/* ---- Refusals ---- */

static void expect_mesh(const struct wire_mesh *m, const char *says)
{
	struct wire_memory *mem;
	struct wire_mesh out;
	FREED struct buf b = {0};

	MUST(wire_mesh_encode(&b, m, &err));
	REFUSED(
	    wire_mesh_decode(buf_span(&b), &out, &mem, &err), E_INVAL, says);
	assert_null(mem);
}

TEST(raft_messages_have_known_types)
{
	struct raft_entry entry = {.type = (enum raft_entry_type)2};
	struct wire_mesh m = {.kind = WIRE_RAFT};

	m.u.raft.type = RAFT_MSG_TYPES;
	expect_mesh(
	    &m, "raft message of a type that this build does not know: 24");
	m.u.raft.type = RAFT_MSG_APP;
	m.u.raft.entries = &entry;
	m.u.raft.entries_n = 1;
	expect_mesh(&m, "an entry of a kind");
}

TEST(a_status_names_whole_key_ids)
{
	struct wire_mesh m = {.kind = WIRE_STATUS};
	struct span ids[RAFT_PEERS_MAX * 4 + 1];
	static struct ca_signed_head heads[WIRE_HEADS_MAX + 1];
	uint8_t id[CA_KEY_ID_LEN + 1] = {0};

	m.u.status.crl_published = ids;
	m.u.status.crl_published_n = 1;
	ids[0] = span_of(id, CA_KEY_ID_LEN - 1);
	expect_mesh(&m, "key id: 19 bytes");
	ids[0] = span_of(id, CA_KEY_ID_LEN + 1);
	expect_mesh(&m, "key id: 21 bytes");
	for (size_t i = 0; i < ROWS(ids); i++)
		ids[i] = span_of(id, CA_KEY_ID_LEN);
	m.u.status.crl_published_n = ROWS(ids);
	expect_mesh(&m, "published CRL: 257 of them");
	m.u.status.crl_published_n = 0;
	m.u.status.heads = heads;
	m.u.status.heads_n = WIRE_HEADS_MAX + 1;
	expect_mesh(&m, "head: 9 of them");
}

TEST(a_chunk_has_short_keys)
{
	struct wire_mesh m = {.kind = WIRE_CHUNK};
	static uint8_t key[501];
	struct wire_row row = {.key = {key, sizeof(key)}};

	m.u.chunk.rows = &row;
	m.u.chunk.rows_n = 1;
	expect_mesh(&m, "row key: 501 bytes");
}

TEST(snapshots_have_members_and_not_too_many)
{
	/* MeshMessage{raft{snapshot{index 1}}} */
	static const uint8_t none[] = {0x0a, 0x04, 0x4a, 0x02, 0x08, 0x01};
	uint8_t many[2 + RAFT_PEERS_MAX + 1] = {0x0a, RAFT_PEERS_MAX + 1};
	struct raft_conf_state c;
	struct wire_memory *mem;
	struct wire_mesh m;

	REFUSED(wire_mesh_decode(span_of(none, sizeof(none)), &m, &mem, &err),
	    E_INVAL, "without members");
	REFUSED(
	    wire_conf_state_decode(span_of(many, sizeof(many)), &c, &mem, &err),
	    E_INVAL, "voter: 65 of them");
	many[1] = RAFT_PEERS_MAX;
	MUST(wire_conf_state_decode(
	    span_of(many, sizeof(many) - 1), &c, &mem, &err));
	assert_int_equal(c.voters_n, RAFT_PEERS_MAX);
	wire_free(mem);
}

/* Two bytes each, and a hundred when unpacked. */
TEST(many_small_parts_are_too_many)
{
	const size_t n = 100000;
	struct wire_memory *mem;
	struct wire_mesh m;
	FREED struct buf b = {0};

	buf_add(&b, "\x0a\xc0\x9a\x0c", 4); /* raft, 200,000 bytes */
	for (size_t i = 0; i < n; i++)
		buf_add(&b, "\x3a\x00", 2); /* an empty entry */
	REFUSED(wire_mesh_decode(buf_span(&b), &m, &mem, &err), E_INVAL,
	    "peer message: it has too many parts");
}

TEST(mesh_messages_of_no_known_kind)
{
	struct wire_mesh m = {.kind = (enum wire_mesh_kind)15};
	struct wire_memory *mem;
	FREED struct buf b = {0};

	assert_int_equal(wire_mesh_encode(&b, &m, NULL), E_INVAL);
	m.kind = (enum wire_mesh_kind)0;
	assert_int_equal(wire_mesh_encode(&b, &m, NULL), E_INVAL);
	assert_int_equal(b.len, 0);
	assert_int_equal(wire_mesh_decode(SPAN_EMPTY, &m, &mem, NULL), E_INVAL);
	assert_int_equal(
	    wire_mesh_decode(span_of("\x7a\x00", 2), &m, &mem, NULL), E_INVAL);
}

TEST(csr_requests_are_bounded)
{
	static uint8_t long_one[16385];
	static const struct {
		const char *says;
		size_t csr, signer, impersonated;
	} rows[] = {
	    {"csr: 16385", 16385, 0, 0},
	    {"CertSigner: 256", 1, 256, 0},
	    {"ImpersonatedIdentity: 641", 1, 255, CA_URI_MAX + 1},
	};
	struct wire_csr_request r, out;
	struct wire_memory *mem;
	FREED struct buf b = {0};

	memset(long_one, 'x', sizeof(long_one));
	for (size_t i = 0; i < ROWS(rows); i++) {
		r = (struct wire_csr_request){
		    .csr = span_of(long_one, rows[i].csr),
		    .cert_signer = span_of(long_one, rows[i].signer),
		    .impersonated = span_of(long_one, rows[i].impersonated)};
		buf_clear(&b);
		MUST(wire_csr_request_encode(&b, &r, &err));
		REFUSED(wire_csr_request_decode(buf_span(&b), &out, &mem, &err),
		    E_INVAL, rows[i].says);
	}
	r = (struct wire_csr_request){.csr = span_of("a\0b", 3)};
	buf_clear(&b);
	MUST(wire_csr_request_encode(&b, &r, &err));
	assert_int_equal(
	    wire_csr_request_decode(buf_span(&b), &out, &mem, &err), E_INVAL);
}

/* A client may send metadata that is not for us, of types we do not read. */
TEST(foreign_metadata_is_skipped)
{
	static const uint8_t csr[] = {0x0a, 1, 'x'};
	static const uint8_t flag[] = {/* "k": true */
	    0x0a, 7, 0x0a, 1, 'k', 0x12, 2, 0x20, 1};
	static const uint8_t num[] = {/* "n": 0.0 */
	    0x0a, 14, 0x0a, 1, 'n', 0x12, 9, 0x09, 0, 0, 0, 0, 0, 0, 0, 0};
	static const uint8_t bare[] = {/* a key without a value */
	    0x0a, 12, 0x0a, 10, 'C', 'e', 'r', 't', 'S', 'i', 'g', 'n', 'e',
	    'r'};
	struct wire_csr_request out;
	struct wire_memory *mem;
	FREED struct buf b = {0};

	buf_add(&b, csr, sizeof(csr));
	buf_add_u8(&b, 0x22);
	buf_add_u8(&b, sizeof(flag) + sizeof(num) + sizeof(bare));
	buf_add(&b, flag, sizeof(flag));
	buf_add(&b, num, sizeof(num));
	buf_add(&b, bare, sizeof(bare));
	MUST(wire_csr_request_decode(buf_span(&b), &out, &mem, &err));
	assert_true(span_eq_str(out.csr, "x"));
	assert_int_equal(out.cert_signer.len, 0);
	assert_int_equal(out.impersonated.len, 0);
	wire_free(mem);
}

/* ---- Damage ---- */

static void try_all(struct span in)
{
	struct wire_csr_request csr;
	struct raft_conf_state conf;
	struct wire_memory *mem;
	struct wire_mesh m;
	struct span *chain;
	size_t n;
	enum code rc;

	rc = wire_mesh_decode(in, &m, &mem, NULL);
	assert_true(rc == E_OK || rc == E_INVAL);
	if (rc == E_OK) {
		FREED struct buf b = {0};

		tell_mesh(&b, &m);
		assert_false(b.failed);
	}
	wire_free(mem);
	rc = wire_conf_state_decode(in, &conf, &mem, NULL);
	assert_true(rc == E_OK || rc == E_INVAL);
	wire_free(mem);
	rc = wire_csr_request_decode(in, &csr, &mem, NULL);
	assert_true(rc == E_OK || rc == E_INVAL);
	wire_free(mem);
	rc = wire_csr_response_decode(in, &chain, &n, &mem, NULL);
	assert_true(rc == E_OK || rc == E_INVAL);
	wire_free(mem);
}

TEST(truncated_and_flipped_messages)
{
	for (uint64_t seed = 0; seed < DAMAGED; seed++) {
		struct wire_csr_request r;
		struct wire_mesh m;
		struct sample s;
		FREED struct buf b = {0};

		sample_init(&s, seed);
		do {
			buf_clear(&b);
			sample_mesh(
			    &s, (enum wire_mesh_kind)(1 + seed % 5), &m);
			MUST(wire_mesh_encode(&b, &m, &err));
		} while (b.len > 1000);
		try_damaged(&b, try_all);
		do {
			buf_clear(&b);
			sample_csr(&s, &r);
			MUST(wire_csr_request_encode(&b, &r, &err));
		} while (b.len > 1000);
		try_damaged(&b, try_all);
		sample_free(&s);
	}
}
