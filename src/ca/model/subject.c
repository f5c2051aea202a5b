#include "ca/model/subject.h"

#include <string.h>

#include "base/shown.h"
#include "base/text.h"
#include "ca/model/names.h"

#define EMAIL_LOCAL_MAX 64 /* RFC 5321 §4.5.3.1.1 */

/* The lengths are the upper bounds of RFC 5280 Appendix A, in characters. */
static const struct {
	const char *name, *alias, *full;
	size_t max;
} types[SUBJECT_TYPES] = {
    [SUBJECT_C] = {"C", "C", "countryName", 2},
    [SUBJECT_ST] = {"ST", "S", "stateOrProvinceName", 128},
    [SUBJECT_L] = {"L", "L", "localityName", 128},
    [SUBJECT_O] = {"O", "O", "organizationName", 64},
    [SUBJECT_OU] = {"OU", "OU", "organizationalUnitName", 64},
    [SUBJECT_CN] = {"CN", "CN", "commonName", 64},
    [SUBJECT_EMAIL] = {"emailAddress", "E", "email", CA_EMAIL_MAX},
};

const char *subject_type_name(enum subject_type t)
{
	return types[t].name;
}

bool subject_type_repeats(enum subject_type t)
{
	return t == SUBJECT_O || t == SUBJECT_OU;
}

static struct span after(struct span s, size_t n)
{
	return n < s.len ? span_of(s.p + n, s.len - n) : SPAN_EMPTY;
}

static bool is_letter(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static bool is_digit(uint8_t c)
{
	return c >= '0' && c <= '9';
}

/* ---- Values ---- */

static bool take_character(struct span *s, uint32_t *c)
{
	size_t n = utf8_read(*s, c);

	*s = after(*s, n);
	return n > 0;
}

/* Also those that break a line, hide, or change the direction of text.  The
 * joiners U+200C and U+200D are part of some scripts' spelling. */
static bool is_control(uint32_t c)
{
	return c < 0x20 || (c >= 0x7f && c <= 0x9f) || c == 0x61c ||
	       c == 0x200b || c == 0x200e || c == 0x200f ||
	       (c >= 0x2028 && c <= 0x202e) || (c >= 0x2060 && c <= 0x2069) ||
	       c == 0xfeff;
}

static bool is_country(struct span s)
{
	return s.len == 2 && s.p[0] >= 'A' && s.p[0] <= 'Z' && s.p[1] >= 'A' &&
	       s.p[1] <= 'Z';
}

static const char *flaw_of(enum subject_type t, struct span value)
{
	size_t n = 0;
	uint32_t c;

	if (value.len == 0)
		return "is empty";
	if (t == SUBJECT_C && !is_country(value))
		return "is not a country code of two capital letters";
	if (t == SUBJECT_EMAIL && !email_is_address(value))
		return "is not an email address";
	if (value.p[0] == ' ' || value.p[value.len - 1] == ' ')
		return "begins or ends with a space";
	for (; value.len > 0; n++) {
		if (!take_character(&value, &c))
			return "is not valid UTF-8";
		if (is_control(c))
			return "contains a control character";
	}
	if (n <= types[t].max)
		return NULL;
	return types[t].max == 64 ? "is longer than 64 characters"
				  : "is longer than 128 characters";
}

enum code subject_value_check(
    enum subject_type t, struct span value, struct err *e)
{
	const char *flaw = flaw_of(t, value);
	char shown[TEXT_SHOWN_MAX];

	return flaw == NULL
		   ? E_OK
		   : err_set(e, E_INVAL, "the subject field %s=\"%s\" %s",
			 types[t].name, text_shown(shown, value), flaw);
}

/* ---- As people write it ---- */

static struct span without_spaces(struct span s)
{
	while (s.len > 0 && s.p[0] == ' ')
		s = after(s, 1);
	while (s.len > 0 && s.p[s.len - 1] == ' ')
		s.len--;
	return s;
}

/* Whatever the type is: an unknown one must not pass for a part of a value. */
static bool begins_a_field(struct span s)
{
	size_t at = 0, from;

	while (at < s.len && s.p[at] == ' ')
		at++;
	from = at;
	while (at < s.len &&
	       (is_letter(s.p[at]) || is_digit(s.p[at]) || s.p[at] == '.'))
		at++;
	if (at == from)
		return false;
	while (at < s.len && s.p[at] == ' ')
		at++;
	return at < s.len && s.p[at] == '=';
}

struct subject_reader subject_reader_of(struct span name)
{
	struct subject_reader r = {without_spaces(name), ','};

	if (span_skip(&r.rest, "/"))
		r.separator = '/';
	return r;
}

bool subject_reader_next(struct subject_reader *r, struct span *text)
{
	struct span s = r->rest;
	bool quoted = false;
	size_t at = 0;

	for (; at < s.len; at++) {
		uint8_t c = s.p[at];

		if (c == '\\' && at + 1 < s.len)
			at++;
		else if (c == '"')
			quoted = !quoted;
		else if (!quoted &&
			 (c == (uint8_t)r->separator || c == '+' || c == ';') &&
			 begins_a_field(after(s, at + 1)))
			break;
	}
	*text = without_spaces(span_of(s.p, at));
	r->rest = after(s, at + 1);
	return s.len > 0;
}

/* Takes what follows a backslash off s (RFC 4514 §3). */
static bool take_escaped(struct span *s, uint8_t *out)
{
	char hex[3] = "";

	if (s->len >= 2 && span_copy(hex, sizeof(hex), span_of(s->p, 2)) &&
	    hex_decode(out, 1, hex, NULL) == E_OK) {
		*s = after(*s, 2);
		return true;
	}
	if (s->len == 0 || s->p[0] == 0 ||
	    strchr(" \"#+,;<=>\\/", s->p[0]) == NULL)
		return false;
	*out = s->p[0];
	*s = after(*s, 1);
	return true;
}

static const char *take_value(struct span s, struct subject_field *out)
{
	if (s.len >= 2 && s.p[0] == '"' && s.p[s.len - 1] == '"')
		s = span_of(s.p + 1, s.len - 2);
	else if (s.len > 0 && s.p[s.len - 1] == ',' &&
		 (s.len == 1 || s.p[s.len - 2] != '\\'))
		return "ends with a comma";
	for (out->len = 0; s.len > 0; out->len++) {
		uint8_t c = s.p[0];

		s = after(s, 1);
		if (out->len == sizeof(out->bytes))
			return "is too long";
		if (c == '"')
			return "has a stray quote; write \\\" for one";
		if (c == '\\' && !take_escaped(&s, &c))
			return "has a stray backslash; write \\\\ for one";
		out->bytes[out->len] = c;
	}
	return NULL;
}

enum code subject_field_read(
    struct span text, bool pattern, struct subject_field *out, struct err *e)
{
	struct span value = text;
	struct span type = without_spaces(name_next_part(&value, '='));
	char shown[TEXT_SHOWN_MAX];
	const char *flaw = "is not TYPE=VALUE with one of " SUBJECT_TYPES_TEXT;

	*out = (struct subject_field){0};
	for (enum subject_type t = 0; t < SUBJECT_TYPES; t++)
		if (begins_a_field(text) && (text_is(type, types[t].name) ||
						text_is(type, types[t].alias) ||
						text_is(type, types[t].full))) {
			out->type = t;
			flaw = take_value(without_spaces(value), out);
		}
	if (flaw != NULL)
		return err_set(e, E_INVAL, "the subject field \"%s\" %s",
		    text_shown(shown, text), flaw);
	if (pattern && span_eq_str(subject_value(out), "*"))
		return E_OK;
	return subject_value_check(out->type, subject_value(out), e);
}

/* After a mismatch only the last star takes more, so the time is at most the
 * product of the two lengths. */
bool subject_covers(struct span pattern, struct span value)
{
	size_t p = 0, v = 0, star = SIZE_MAX, taken = 0;

	while (v < value.len) {
		if (p < pattern.len && pattern.p[p] == '*') {
			star = ++p;
			taken = v;
		} else if (p < pattern.len && pattern.p[p] == value.p[v]) {
			p++;
			v++;
		} else if (star != SIZE_MAX) {
			p = star;
			v = ++taken;
		} else {
			return false;
		}
	}
	while (p < pattern.len && pattern.p[p] == '*')
		p++;
	return p == pattern.len;
}

/* ---- Lines ---- */

void subject_add_line(struct buf *lines, enum subject_type t, struct span value)
{
	buf_printf(lines, "%s=", types[t].name);
	buf_add_span(lines, value);
	buf_add_str(lines, "\n");
}

bool subject_next_line(
    struct span *lines, enum subject_type *t, struct span *value)
{
	struct span rest = *lines, type;

	if (!span_line(&rest, value))
		return false;
	type = name_next_part(value, '=');
	for (*t = 0; *t < SUBJECT_TYPES; ++*t)
		if (span_eq_str(type, types[*t].name)) {
			*lines = rest;
			return true;
		}
	return false;
}

struct span subject_find(struct span lines, enum subject_type t)
{
	enum subject_type is;
	struct span value;

	while (subject_next_line(&lines, &is, &value))
		if (is == t)
			return value;
	return SPAN_EMPTY;
}

bool subject_has(struct span lines, enum subject_type t, struct span value)
{
	enum subject_type is;
	struct span has;

	while (subject_next_line(&lines, &is, &has))
		if (is == t && span_eq(has, value))
			return true;
	return false;
}

enum code subject_lines_check(struct span lines, struct err *e)
{
	enum subject_type t, last = SUBJECT_C;
	struct span value;
	size_t n = 0;

	if (lines.len > CA_SUBJECT_MAX)
		return err_set(e, E_INVAL,
		    "the subject has %zu bytes, at most %d", lines.len,
		    CA_SUBJECT_MAX);
	for (; subject_next_line(&lines, &t, &value) && t >= last; n++) {
		if (subject_value_check(t, value, e) != E_OK)
			return E_INVAL;
		if (n > 0 && t == last && !subject_type_repeats(t))
			return err_set(e, E_INVAL,
			    "the subject has more than one %s", types[t].name);
		if (n == CA_SUBJECT_FIELDS_MAX)
			return err_set(e, E_INVAL,
			    "the subject has more than %d fields",
			    CA_SUBJECT_FIELDS_MAX);
		if (lines.len == 0)
			return E_OK;
		last = t;
	}
	return n == 0 && lines.len == 0
		   ? E_OK
		   : err_set(e, E_INVAL, "the subject is malformed");
}

/* RFC 4514 §2.4 */
static void add_field_text(
    struct buf *out, size_t from, enum subject_type t, struct span value)
{
	buf_printf(out, "%s%s=", out->len > from ? "," : "", types[t].name);
	for (size_t i = 0; i < value.len; i++) {
		uint8_t c = value.p[i];

		if (c < ' ' || c == 0x7f) {
			buf_printf(out, "\\%02X", c);
			continue;
		}
		if (strchr("\"+,;<>\\", c) != NULL || (i == 0 && c == '#'))
			buf_add_str(out, "\\");
		buf_add_u8(out, c);
	}
}

size_t subject_parts_of(
    const struct ca_issue *i, struct subject_part out[SUBJECT_PARTS_MAX])
{
	struct span lines = i->subject;
	size_t n = 0, at;

	while (n < CA_SUBJECT_FIELDS_MAX &&
	       subject_next_line(&lines, &out[n].type, &out[n].value))
		n++;
	if (i->common_name.len == 0)
		return n;
	for (at = n; at > 0 && out[at - 1].type > SUBJECT_CN; at--)
		out[at] = out[at - 1];
	out[at] = (struct subject_part){SUBJECT_CN, i->common_name};
	return n + 1;
}

void subject_add_text(struct buf *out, const struct ca_issue *i)
{
	struct subject_part parts[SUBJECT_PARTS_MAX];
	size_t from = out->len;

	for (size_t n = subject_parts_of(i, parts); n-- > 0;)
		add_field_text(out, from, parts[n].type, parts[n].value);
}

/* ---- Email addresses ---- */

/* A dot-atom of RFC 5322 §3.2.3, with the signs that mailboxes have in
 * practice.  No star, which patterns use, and nothing that routes mail. */
static bool is_local_part(struct span s)
{
	if (s.len == 0 || s.len > EMAIL_LOCAL_MAX || s.p[s.len - 1] == '.')
		return false;
	for (size_t i = 0; i < s.len; i++) {
		uint8_t c = s.p[i];

		if (c == '.' ? i == 0 || s.p[i - 1] == '.'
			     : !is_letter(c) && !is_digit(c) &&
				   (c == 0 || strchr("&'+-=_~", c) == NULL))
			return false;
	}
	return true;
}

bool email_is_address(struct span s)
{
	return s.len <= CA_EMAIL_MAX &&
	       is_local_part(name_next_part(&s, '@')) && name_is_host(s);
}

bool email_is_pattern(struct span s)
{
	struct span host = s, local = name_next_part(&host, '@');

	return s.len <= CA_EMAIL_MAX &&
	       (span_eq_str(local, "*") || is_local_part(local)) &&
	       name_is_pattern(host);
}

bool email_covers(struct span pattern, struct span address)
{
	struct span any = name_next_part(&pattern, '@');
	struct span local = name_next_part(&address, '@');

	return (span_eq_str(any, "*") || span_eq(any, local)) &&
	       name_covers(pattern, address);
}

bool email_is_listed(struct span list, struct span address)
{
	while (list.len > 0)
		if (span_eq(name_next_part(&list, ','), address))
			return true;
	return false;
}

struct span subject_first_name(const struct ca_issue *i)
{
	struct span emails = i->emails, name;

	if (i->dns_n + i->ip_n > 0)
		return i->dns_n > 0 ? i->dns[0] : i->ip[0];
	if (emails.len > 0)
		return name_next_part(&emails, ',');
	name = subject_find(i->subject, SUBJECT_CN);
	return name.len == 0
		   ? name
		   : span_of(name.p - strlen("CN="), name.len + strlen("CN="));
}
