const address = (offset: number) => new URL(`http://127.0.0.1:${Number(process.env.PORT ?? 4900) + offset}`);

export const app = address(0);
export const issuer = address(1);
export const gateway = address(2);
export const node = address(3);
export const peer = address(4);
