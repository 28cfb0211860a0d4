// Next.js evaluates the package here, and again for its routes.
export async function register() {
  if (process.env.NEXT_RUNTIME !== 'nodejs') return;
  const { VarveClient } = await import('varve-client');
  globalThis.varve = new VarveClient({ targets: process.env.VARVE_TARGET, timeoutMs: 60_000 });
}
