import { defineConfig } from 'vite';
import { VitePWA } from 'vite-plugin-pwa';
import { app, gateway, issuer } from './dev/addresses.ts';

export default defineConfig({
  // The service worker loads the page offline. The data is varve-local's job.
  plugins: [VitePWA({ registerType: 'autoUpdate', manifest: { name: 'Field inspections', short_name: 'Field' } })],
  define: { GATEWAY: JSON.stringify(gateway.origin), ISSUER: JSON.stringify(issuer.origin) },
  // varve-local is a linked folder, from which React would not be found.
  resolve: { dedupe: ['react'] },
  build: { outDir: 'target' },
  preview: { host: app.hostname, port: Number(app.port), strictPort: true },
});
