using Mesh.Contracts.Labels;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;

namespace Router.Api.Http.Security;

/// <summary>Who owns private data. A name is not enough, since a new key or machine can take the name of a revoked one.</summary>
/// <param name="Id">The name, a colon, and a fingerprint of the key. Without API keys, all who ask the router directly are one caller.</param>
/// <param name="IsUntrustedMachine">The request came through the door of an untrusted machine.</param>
internal sealed record Caller(string Id, bool IsUntrustedMachine = false)
{
    private static readonly Caller Anybody = new("anybody:");

    /// <summary>With the ids of the users who were joined to this one.</summary>
    public IReadOnlyList<string> Ids { get; init; } = [Id];

    public string Name => NameOf(Id);

    /// <summary>Its key is not among the <see cref="FirstKeys"/>.</summary>
    public bool IsLaterKey { get; init; }

    /// <summary>What is stored beside the key's name, for <see cref="Owns"/>. Null without a key.</summary>
    public string? Fingerprint => Id[(Id.LastIndexOf(':') + 1)..] is { Length: > 0 } fingerprint ? fingerprint : null;

    /// <summary>Whether data that is stored under its name is its own.</summary>
    /// <param name="fingerprint">Null: only the name was stored.</param>
    public bool Owns(string? fingerprint) => fingerprint is null ? !IsLaterKey : fingerprint == Fingerprint;

    public static Caller Of(HttpContext context)
    {
        if (context.Items[typeof(Caller)] is Caller known)
            return known;
        return context.Items[typeof(Authentication)] is ApiKey key ? new(IdOf(key)) : Anybody;
    }

    public static void SetMachine(HttpContext context, IMeshNode node, string name, string key) =>
        context.Items[typeof(Caller)] = new Caller(IdOf(DoorRequests.CallerNameOf(name), key), node.Configuration?.FindMachine(name) is not { Own: true });

    public static string NameOf(string id) => id[..id.LastIndexOf(':')];

    public static string IdOf(ApiKey key) => key.User ?? IdOf(key.Name, key.Hash);

    /// <summary>Of a company's sign-in. It has nothing that the provider may change, such as a mail address. No key's name has a space.</summary>
    public static string IdOfSignIn(string issuer, string subject) =>
        ValueHash.Of($"{issuer}\n{subject}")[..32] switch { var hash => $"sign-in {hash[..12]}:{hash}" };

    private static string IdOf(string name, string key) => $"{name}:{ValueHash.Of(key)[..32]}";
}
