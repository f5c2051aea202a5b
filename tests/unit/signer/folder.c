#include "folder.h"

#include <unistd.h>

#include "../rsa.h"
#include "base/fs.h"

const char *path_of(const char *name)
{
	static char path[PATH_MAX];

	MUST(fs_join(path, sizeof(path), w.dir, name, &err));
	return path;
}

void put_file(const char *name, struct span content)
{
	unlink(path_of(name));
	MUST(fs_create(path_of(name), content, 0600, &err));
}

void new_key(struct buf *spki, struct buf *file, char name[RSA_FILE_NAME_SIZE],
    const uint8_t *under)
{
	EVP_PKEY *key = rsa_key(2048);
	uint8_t *der = NULL;
	int len = i2d_PrivateKey(key, &der);

	MUST(pki_key_spki(spki, key, &err));
	MUST(rsa_file_seal(file, span_of(der, (size_t)len), under, &err));
	MUST(rsa_file_name(name, buf_span(spki), &err));
	OPENSSL_free(der);
	EVP_PKEY_free(key);
}
