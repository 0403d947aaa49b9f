// A real OpenID provider, at the port in PORT. Its routes under /test issue tokens and change it.

import { createHash, generateKeyPairSync, randomUUID } from "node:crypto";
import { createServer } from "node:http";
import { json, text } from "node:stream/consumers";
import Provider from "oidc-provider";

const issuer = `http://127.0.0.1:${process.env.PORT}`;

// As with Entra, `sub` differs for each application, and `oid` does not. A name tells its roles.
const claimsOf = name => ({
  oid: createHash("sha256").update(name).digest("hex"), preferred_username: `${name}@example.org`,
  roles: name.startsWith("admin") ? ["Other", "Mesh.Admin"] : name.startsWith("guest") ? ["Other"] : ["Mesh.User"],
});

const newKey = () => ({ ...generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" }), kid: randomUUID() });

let state = { keys: [newKey()], redirects: ["https://unused.example/"], isDown: false }, provider = create(issuer), serve = provider.callback();

function create(name) {
  const client = { redirect_uris: state.redirects };
  return new Provider(name, {
    jwks: { keys: state.keys },
    clients: [
      { ...client, client_id: "console", client_secret: "console-secret", token_endpoint_auth_method: "client_secret_post" },
      { ...client, client_id: "public", token_endpoint_auth_method: "none" },
    ],
    cookies: { keys: ["test"] },
    pkce: { required: () => true },
    claims: { openid: ["sub", "oid"], profile: ["preferred_username"], roles: ["roles"] },
    conformIdTokenClaims: false,
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...claimsOf(sub) }) }),
    features: { devInteractions: { enabled: false } },
    formats: { customizers: { jwt: (_, token, jwt) => { Object.assign(jwt.payload, token.resourceServer.claims); } } },
  });
}

async function issue({ name, audience, claims, other_issuer: other }) {
  const by = other ? create(other) : provider;
  const token = new by.AccessToken({ accountId: `api-${name}`, client: await by.Client.find("public"), scope: "use", expiresIn: 3600 });
  token.resourceServer = { audience, accessTokenFormat: "jwt", claims: { ...claimsOf(name), ...claims } };
  return token.save();
}

function change({ rotate, redirect, down }) {
  state.isDown = down ?? state.isDown;
  if (rotate) state.keys = [newKey()];
  if (redirect) state.redirects.push(redirect);
  if (rotate || redirect) serve = (provider = create(issuer)).callback();
  return "";
}

// The provider's own form for development loads a font from the internet.
async function interact(request, response) {
  const { prompt, params, session } = await provider.interactionDetails(request, response);
  if (prompt.name === "login" && request.method === "GET")
    return response.setHeader("Content-Type", "text/html").end(`<link rel="icon" href="data:,"><form method="post"><input name="account" aria-label="Account"></form>`);
  const accountId = prompt.name === "login" ? new URLSearchParams(await text(request)).get("account") : session.accountId;
  if (!accountId) return provider.interactionFinished(request, response, { error: "access_denied" });
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

createServer(async (request, response) => {
  try {
    if (request.url === "/test/token") response.end(await issue(await json(request)));
    else if (request.url === "/test/change") response.end(change(await json(request)));
    else if (state.isDown) request.socket.destroy();
    else if (request.url.startsWith("/interaction/")) await interact(request, response);
    else serve(request, response);
  } catch (error) {
    response.writeHead(500).end(error.stack);
  }
}).listen(Number(process.env.PORT), "127.0.0.1", () => console.log("listening"));
