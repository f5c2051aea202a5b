// The servers that a node asks while a fixture is made: a Kubernetes API server on port
// 6443 that has a ztunnel and one more pod, and a DNS server on port 5353 with one TXT record.
//
// usage: node mock_servers.mjs ADDRESS DIRECTORY, which has key.pem, ca.crt and txt
import { Buffer } from 'node:buffer';
import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import { argv } from 'node:process';

const [address, directory] = argv.slice(2);
const read = (name) => readFileSync(`${directory}/${name}`);
const pod = (name) => ({ metadata: { name, uid: `uid-${name}` }, spec: { nodeName: 'm3' } });

function objectAt(url) {
  if (url.endsWith('/pods/ztunnel-0')) return pod('ztunnel-0');
  if (url.startsWith('/apis/certificates.k8s.io/')) return { resources: [] };
  return { metadata: { resourceVersion: '1' }, items: url.includes('/pods?') ? [pod('ambient-0')] : [] };
}

createSecureServer({ key: read('key.pem'), cert: read('ca.crt') }, (request, response) => {
  request.resume();
  response.writeHead(200, { 'content-type': 'application/json' });
  if (!request.url.includes('watch=')) response.end(JSON.stringify(objectAt(request.url)));
}).listen(6443, address);

// RFC 1035 section 4.1: the ID, the rest of the header, the question and one answer.
const dns = createSocket('udp4', (query, from) => {
  const text = read('txt');
  dns.send([
    query.subarray(0, 2),
    Buffer.from('85800001000100000000', 'hex'),
    query.subarray(12, query.indexOf(0, 12) + 5),
    Buffer.from('c00c0010000100000000', 'hex'),
    Buffer.from([0, text.length + 1, text.length]),
    text,
  ], from.port, from.address);
}).bind(5353, address);
