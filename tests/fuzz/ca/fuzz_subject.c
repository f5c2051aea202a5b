/* The input is a name as people write it, and the lines of a record.  Whatever
 * is taken prints as a name that is taken too, with the same fields. */
#include <stdlib.h>

#include "ca/model/subject.h"
#include "../fuzz.h"

/* Returns how many fields there are; 0 if one is refused. */
static size_t read_name(struct span name, struct buf *lines)
{
	struct subject_reader r = subject_reader_of(name);
	struct subject_field f;
	struct span text;
	size_t n = 0;

	for (; subject_reader_next(&r, &text); n++) {
		if (subject_field_read(text, false, &f, &err) != E_OK)
			return 0;
		subject_add_line(lines, f.type, subject_value(&f));
		HOLDS(subject_covers(subject_value(&f), subject_value(&f)));
	}
	return n;
}

static void print_and_read(struct span lines)
{
	const struct ca_issue i = {.subject = lines};
	struct subject_part parts[SUBJECT_PARTS_MAX];
	FREED struct buf text = {0}, again = {0};
	size_t n = subject_parts_of(&i, parts);

	subject_add_text(&text, &i);
	if (subject_lines_check(lines, &err) != E_OK)
		return;
	HOLDS(read_name(buf_span(&text), &again) == n);
	HOLDS(again.len == lines.len);
	for (size_t k = 0; k < n; k++)
		HOLDS(subject_has(
		    buf_span(&again), parts[k].type, parts[k].value));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span in = span_of(data, size);
	FREED struct buf lines = {0};

	if (read_name(in, &lines) > 0)
		print_and_read(buf_span(&lines));
	print_and_read(in);
	HOLDS(!email_is_address(in) ||
	      (email_is_pattern(in) && email_covers(in, in)));
	return 0;
}
