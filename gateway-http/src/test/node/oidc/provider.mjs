// An OpenID provider on a free port, whose address it prints. Beside its own routes:
//   /login?user=U&audience=A   goes through its login and consent as a browser would, and answers the access token
//   /rotate                    signs with a new key from then on
import { createHash, generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { URLSearchParams } from 'node:url';
import Provider from 'oidc-provider';

const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const issuer = `http://127.0.0.1:${server.address().port}`;
const application = { client_id: 'app', redirect_uri: `${issuer}/back` };
const keys = [];

function withNewKey() {
  keys.unshift(generateKeyPairSync('rsa', { modulusLength: 2048, publicKeyEncoding: { format: 'jwk' }, privateKeyEncoding: { format: 'jwk' } }).privateKey);
  return new Provider(issuer, {
    jwks: { keys: structuredClone(keys) },
    clients: [{ client_id: 'app', redirect_uris: [application.redirect_uri], token_endpoint_auth_method: 'none' }],
    extraTokenClaims: () => ({ tenant: 'acme' }),
    features: {
      resourceIndicators: {
        useGrantedResource: () => true,
        getResourceServerInfo: (context, audience) => ({ scope: 'log', audience, accessTokenFormat: 'jwt' }),
      },
    },
    ttl: { AccessToken: (context, token) => (token.accountId === 'brief' ? 1 : 600) },
  }).callback();
}

async function login(user, resource) {
  const verifier = randomUUID() + randomUUID();
  const cookies = new Map();
  const prompts = ['login', 'consent'];
  let at = new URL(`${issuer}/auth?${new URLSearchParams({
    ...application, resource, response_type: 'code', scope: 'openid log',
    code_challenge_method: 'S256', code_challenge: createHash('sha256').update(verifier).digest('base64url'),
  })}`);
  while (at.pathname !== '/back') {
    const form = at.pathname.startsWith('/interaction') && { method: 'POST', body: new URLSearchParams({ prompt: prompts.shift(), login: user }) };
    const answer = await fetch(at, { ...form, redirect: 'manual', headers: { cookie: [...cookies.values()].join('; ') } });
    if (!answer.headers.has('location')) throw new Error(await answer.text());
    for (const cookie of answer.headers.getSetCookie()) cookies.set(cookie.split('=')[0], cookie.split(';')[0]);
    at = new URL(answer.headers.get('location'), at);
  }
  const body = new URLSearchParams({ ...application, grant_type: 'authorization_code', code: at.searchParams.get('code'), code_verifier: verifier });
  return (await (await fetch(`${issuer}/token`, { method: 'POST', body })).json()).access_token;
}

let provider = withNewKey();
server.keepAliveTimeout = 0; // A connection that is closed just as it is used again would fail a test.
server.on('request', async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, issuer);
  if (pathname === '/login') response.end(await login(searchParams.get('user'), searchParams.get('audience')));
  else if (pathname === '/rotate') {
    provider = withNewKey();
    response.end();
  } else provider(request, response);
});
process.stdin.on('end', () => process.exit()).resume();
console.log(issuer);
