// An OpenID provider for development only: it accepts any name, and its signing key is public.
import { text } from 'node:stream/consumers';
import Provider from 'oidc-provider';
import { app, gateway, issuer } from './addresses.ts';

const HOUR = 3600;
const WEEK = 7 * 24 * HOUR;
const FORM = `<!doctype html><title>Development login</title><meta name="viewport" content="width=device-width">
<form method="post" style="font: 1rem system-ui; display: grid; gap: 1rem; width: 18rem; margin: 20vh auto">
  <h2>Development login</h2>
  <label>Any name <input name="user" required autofocus autocapitalize="none"></label>
  <button>Continue</button>
</form>`;

export const provider = new Provider(issuer.origin, {
  clients: [
    {
      client_id: 'field',
      redirect_uris: [app.href],
      grant_types: ['authorization_code', 'refresh_token'],
      token_endpoint_auth_method: 'none',
    },
  ],
  clientBasedCORS: (_, origin) => origin === app.origin,
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub }) }),
  issueRefreshToken: () => true,
  ttl: { AccessToken: HOUR, IdToken: HOUR, Interaction: HOUR, Grant: WEEK, RefreshToken: WEEK, Session: WEEK },
  features: {
    devInteractions: { enabled: false },
    resourceIndicators: {
      defaultResource: () => gateway.origin,
      useGrantedResource: () => true,
      getResourceServerInfo: () => ({ scope: '', audience: 'varve', accessTokenFormat: 'jwt' }),
    },
  },
});

provider.use(async (context, next) => {
  if (!context.path.startsWith('/interaction/')) await next();
  else if (context.method === 'GET') context.body = FORM;
  else {
    const accountId = new URLSearchParams(await text(context.req)).get('user') ?? '';
    const grant = new provider.Grant({ accountId, clientId: 'field' });
    grant.addOIDCScope('openid');
    const result = { login: { accountId }, consent: { grantId: await grant.save() } };
    context.redirect(await provider.interactionResult(context.req, context.res, result));
  }
});
