#!/usr/bin/env python3
"""Creates service accounts in the namespace shop, each with a pod that no scheduler takes,
and prints the token that Istio's agent would have in each pod.

usage: tokens.py CLUSTER-DIRECTORY HOST:PORT COUNT
"""

import http.client
import json
import ssl
import sys


def post(link, path, body):
    headers = {"Content-Type": "application/json"}
    link.request("POST", f"/api/v1/namespaces/shop/{path}", json.dumps(body), headers)
    answer = link.getresponse()
    if answer.status != 201:
        sys.exit(f"POST {path}: {answer.status} {answer.read().decode()}")
    return json.load(answer)


def new_token(link, name):
    pod = {
        "serviceAccountName": name,
        "automountServiceAccountToken": False,
        "schedulerName": "none",
        "containers": [{"name": "c", "image": "none"}],
    }
    bound = {"apiVersion": "v1", "kind": "Pod", "name": name}
    token = {"audiences": ["istio-ca"], "boundObjectRef": bound}
    post(link, "serviceaccounts", {"metadata": {"name": name}})
    post(link, "pods", {"metadata": {"name": name}, "spec": pod})
    return post(link, f"serviceaccounts/{name}/token", {"spec": token})["status"]["token"]


def main(cluster, server, count):
    tls = ssl.create_default_context(cafile=f"{cluster}/ca.crt")
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT  # the cluster's CA has no key usage
    tls.load_cert_chain(f"{cluster}/admin.crt", f"{cluster}/admin.key")
    link = http.client.HTTPSConnection(server, context=tls, timeout=60)
    for i in range(int(count)):
        print(new_token(link, f"workload-{i}"))


main(*sys.argv[1:])
