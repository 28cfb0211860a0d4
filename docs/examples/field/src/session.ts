import { UserManager, WebStorageStateStore } from 'oidc-client-ts';
import { openVarve, type Varve } from 'varve-local';
import { discardDrafts, saveDrafts } from './drafts.ts';

declare const GATEWAY: string, ISSUER: string;

const SEND_TIMEOUT_MS = 2000;

export interface Session {
  varve: Varve;
  user: string;
}

const logins = new UserManager({
  authority: ISSUER,
  client_id: 'field',
  redirect_uri: `${location.origin}/`,
  // Unlike the default store, this one still knows the user after a browser restart.
  userStore: new WebStorageStateStore({ store: localStorage }),
});

async function token() {
  let login = await logins.getUser();
  if (login?.expired) login = await logins.signinSilent();
  if (!login) throw new Error('You are not signed in.');
  return login.access_token;
}

async function leave() {
  discardDrafts();
  await logins.removeUser();
  location.reload();
}

/** Opens the data of the user who is signed in, even offline or with an expired login. */
export async function openSession(): Promise<Session | undefined> {
  const url = new URL(location.href);
  if (url.searchParams.has('state')) {
    history.replaceState(null, '', '/');
    await logins.signinCallback(url.href);
  }
  const user = (await logins.getUser())?.profile.sub;
  if (user === undefined) return undefined;
  const varve = await openVarve({
    gateway: GATEWAY,
    keep: [{ prefix: 'projects/', history: true }],
    stampEvents: true,
    user,
    token,
    onError({ code }) {
      if (code === 'SIGNED_OUT') void leave();
      if (code === 'OTHER_USER') location.reload();
    },
  });
  return { varve, user };
}

/** Always prompts, because the provider may remember the previous user of a shared device. */
export const signIn = () => logins.signinRedirect({ prompt: 'login' });

export async function signOut(varve: Varve) {
  const sent = await new Promise<boolean>((resolve) => {
    saveDrafts()
      .then(() => varve.drained())
      .then(
        () => resolve(true),
        () => resolve(false),
      );
    setTimeout(resolve, SEND_TIMEOUT_MS, false);
  });
  if (!sent && !confirm('Some changes exist only on this device. Discard them?')) return;
  await varve.signOut({ discardUnsent: !sent });
  await leave();
}
