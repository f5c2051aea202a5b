/* istiod.h -- Keeps istiod's serving certificate current. */
#ifndef QUORATE_NODE_KUBE_ISTIOD_H
#define QUORATE_NODE_KUBE_ISTIOD_H

#include "ca/model/istiod_names.h"
#include "kube/kube.h"
#include "pki/pki.h"

struct node;

struct istiod {          /* istiod.c alone writes here, on the node loop */
	char alarm[320]; /* empty: there is none */
	bool asking;
	bool needed;                /* DATADIR_ISTIOD_TLS exists */
	uint64_t retry_ms, renew_s; /* renew_s 0: one is due */
	uint64_t expires_s;         /* of the last one; 0: there is none yet */
	unsigned failures;          /* in a row */
	char refused[200];          /* why the last attempt failed */
	uint8_t inputs[SHA256_LEN]; /* what the last one was made from */
	uint8_t asked[SHA256_LEN];  /* and the next one */
	/* The one that is being made: */
	EVP_PKEY *key;
	char ns[64], uri[CA_URI_MAX + 1], requester[CA_URI_MAX + 1];
	struct buf spki;
	struct ca_view *view; /* names borrows from it */
	struct istiod_names names;
	struct ca_issue issue;
};

enum code istiod_start(struct node *n, struct err *e) MUST_CHECK;
/* Has one made when it is time, and sets the alarm. */
void istiod_check(struct node *n);
void istiod_close(struct node *n);
kube_vouches_fn istiod_vouches;

#endif
