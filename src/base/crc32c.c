#include "base/crc32c.h"

#include <string.h>

#include "base/platform.h"

static uint32_t nibble(uint32_t crc)
{
	/* polynomial 0x1edc6f41, bits reversed, over four bits */
	static const uint32_t t[16] = {0x00000000, 0x105ec76f, 0x20bd8ede,
	    0x30e349b1, 0x417b1dbc, 0x5125dad3, 0x61c69362, 0x7198540d,
	    0x82f63b78, 0x92a8fc17, 0xa24bb5a6, 0xb21572c9, 0xc38d26c4,
	    0xd3d3e1ab, 0xe330a81a, 0xf36e6f75};

	return (crc >> 4) ^ t[crc & 15];
}

#if defined(__x86_64__)
__attribute__((target("sse4.2"))) static uint32_t crc_hw(
    uint32_t crc, const uint8_t *p, size_t len)
{
	uint64_t wide = crc;

	for (; len >= 8; len -= 8, p += 8) {
		uint64_t v;

		memcpy(&v, p, 8);
		wide = __builtin_ia32_crc32di(wide, v);
	}
	crc = (uint32_t)wide;
	for (; len > 0; len--, p++)
		crc = __builtin_ia32_crc32qi(crc, *p);
	return crc;
}
#elif defined(__aarch64__)
__attribute__((target("+crc"))) static uint32_t crc_hw(
    uint32_t crc, const uint8_t *p, size_t len)
{
	for (; len >= 8; len -= 8, p += 8) {
		uint64_t v;

		memcpy(&v, p, 8);
		__asm__("crc32cx %w0, %w0, %x1" : "+r"(crc) : "r"(v));
	}
	for (; len > 0; len--, p++)
		__asm__("crc32cb %w0, %w0, %w1" : "+r"(crc) : "r"(*p));
	return crc;
}
#endif

static uint32_t crc_sw(uint32_t crc, const uint8_t *p, size_t len)
{
	for (; len > 0; len--, p++)
		crc = nibble(nibble(crc ^ *p));
	return crc;
}

uint32_t crc32c(uint32_t crc, const void *p, size_t len)
{
	crc = ~crc;
#if defined(__x86_64__) || defined(__aarch64__)
	if (platform_has_crc32c())
		return ~crc_hw(crc, p, len);
#endif
	return ~crc_sw(crc, p, len);
}
