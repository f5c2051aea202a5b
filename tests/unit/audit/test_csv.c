/* test_csv.c -- A spreadsheet shows each cell of our CSV as the text that it
 * is. */
#include "../test.h"
#include "json/csv.h"

TEST(a_cell_is_neither_run_nor_altered)
{
	static const char *const rows[][2] = {
	    {"", ""},
	    {"shop", "shop"},
	    {"M\u00fcller", "M\u00fcller"},
	    {"a,b", "\"a,b\""},
	    {"say \"hi\"", "\"say \"\"hi\"\"\""},
	    {"=1+1", "'=1+1"},
	    {"+a", "'+a"},
	    {"-a", "'-a"},
	    {"@SUM(A1)", "'@SUM(A1)"},
	    {"  =A1", "\"'  =A1\""},
	    {"\uff1dA1", "'\uff1dA1"},
	    {"x;=A1", "\"x;'=A1\""},
	    {"x;\"=A1", "\"x;'\"\"=A1\""},
	    {"\t=A1", "\\x09=A1"},
	    {"a\r\n=A1", "a\\x0d\\x0a=A1"},
	    {"\x1b[2J", "\\x1b[2J"},
	    {"\xc2\x9b!", "\\xc2\\x9b!"},
	    {"42", "42"},
	    {"007", "'007"},
	    {"1e5", "'1e5"},
	    {"3-4", "'3-4"},
	    {"1.10", "'1.10"},
	    {"123456789012345678", "'123456789012345678"},
	    {"192.0.2.7", "192.0.2.7"},
	    {"2026-01-31T08:00:00Z", "2026-01-31T08:00:00Z"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf out = {0};

		csv_add_cell(&out, span_str(rows[i][0]));
		buf_add_u8(&out, 0);
		assert_string_equal((const char *)out.p, rows[i][1]);
	}
}

TEST(no_text_ends_its_cell_or_its_line)
{
	static const char alphabet[] = "\",;=+ \r\n\ta1";
	uint64_t seed = 4180;

	for (int round = 0; round < 20000; round++) {
		FREED struct buf out = {0};
		bool in_quotes = false;
		char text[8];

		for (size_t i = 0; i < sizeof(text); i++) {
			seed = seed * 6364136223846793005ULL + 1;
			text[i] = alphabet[(seed >> 33) % strlen(alphabet)];
		}
		csv_add_cell(&out, span_of(text, sizeof(text)));
		for (size_t i = 0; i < out.len; i++) {
			in_quotes ^= out.p[i] == '"';
			assert_true(out.p[i] >= ' ');
			assert_true(in_quotes || out.p[i] != ',');
		}
		assert_false(in_quotes);
		buf_add_u8(&out, 0);
		for (const char *cell = (const char *)out.p; cell != NULL;
		     cell = strchr(cell + 1, ';'))
			assert_int_equal(
			    strspn(cell + (*cell == ';') +
				       strspn(cell + (*cell == ';'), "\" "),
				"=+"),
			    0);
	}
}

TEST(a_row_has_the_members_that_its_columns_name)
{
	static const struct csv_column columns[] = {
	    {"serial", "serial", CSV_SERIAL},
	    {"names", "uri dns", CSV_ALL},
	    {"cluster", "cluster record.cluster", CSV_FIRST},
	    {"by", "revoked.by", CSV_FIRST},
	    {"index", "index", CSV_FIRST},
	    {NULL, NULL, CSV_FIRST},
	};
	json_t *row = json_loads("{\"serial\":\"12e4\", \"uri\":\"u\", "
				 "\"dns\":[\"a\",\"b\"], \"cluster\":\"\", "
				 "\"record\":{\"cluster\":\"east\"}, "
				 "\"revoked\":null, \"index\":7}",
	    0, NULL);
	FREED struct buf out = {0};

	csv_add_header(&out, columns);
	csv_add_row(&out, row, columns);
	json_decref(row);
	buf_add_u8(&out, 0);
	assert_string_equal((const char *)out.p,
	    "\xef\xbb\xbfserial,names,cluster,by,index\r\n"
	    "0x12e4,\"u, a, b\",east,,7\r\n");
}
