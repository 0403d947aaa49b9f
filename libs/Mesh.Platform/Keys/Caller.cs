using System.Globalization;
using Mesh.Contracts.Labels;

namespace Mesh.Platform.Keys;

/// <summary>The user who asks, and who owns private data. A name is not enough, since a new key or machine can take the name of a revoked one.</summary>
/// <param name="Id">See <see cref="UserIds"/>.</param>
/// <param name="IsUntrustedMachine">The request came through the door of an untrusted machine.</param>
public sealed record Caller(string Id, bool IsUntrustedMachine = false)
{
    private const string SignIn = "sign-in ", Guest = "guest ";

    /// <summary>Of a request that shows no credential.</summary>
    public static Caller Unknown { get; } = OfGuest(null);

    /// <summary>With the ids of the users who were joined to this one.</summary>
    public IReadOnlyList<string> Ids { get; init; } = [Id];

    /// <summary>The names under which releases before data format 21 stored this user's data.</summary>
    public IReadOnlyList<string> OldNames { get; init; } = [];

    /// <summary>All that <see cref="OwnerOf"/> gives for this user's data.</summary>
    public IReadOnlyList<string> Owners => [.. Ids, .. OldNames.Select(name => OwnerOf(name, null))];

    /// <summary>Responses and ratings store the id as this and <see cref="Fingerprint"/>. Both are null for the local user.</summary>
    public string? Name => Id == UserIds.Local ? null : NameOf(Id);

    /// <inheritdoc cref="Name"/>
    public string? Fingerprint => Id[(Id.LastIndexOf(':') + 1)..] is { Length: > 0 } fingerprint ? fingerprint : null;

    /// <summary>A guest may ask, and has no memories, chats or tools.</summary>
    public bool IsGuest => IsOfGuest(Id);

    /// <param name="fingerprint">Null: only the name was stored.</param>
    public bool Owns(string? name, string? fingerprint) => IdOf(name, fingerprint) is { } id ? Ids.Contains(id) : OldNames.Contains(name);

    public static Caller OfMachine(string name, string key, bool isOwn) => new(IdOfMachine(name, key), !isOwn) { OldNames = [NameOfMachine(name)] };

    /// <summary>No key's name has a space, not even in a file that was written by hand.</summary>
    public static string NameOfMachine(string machine) => $"machine {machine}";

    /// <param name="account">Null: the system cannot tell.</param>
    /// <param name="machine">The user of the machine that has the account. Null: this computer has it.</param>
    public static Caller OfGuest(uint? account, Caller? machine = null)
    {
        var name = Guest + (account?.ToString(CultureInfo.InvariantCulture) ?? "account") + (machine is null ? "" : $" of {machine.Name}");
        return new(UserIds.Of(name, $"{Guest}{machine?.Id}"), machine?.IsUntrustedMachine ?? false);
    }

    /// <summary>All who ask with an invitation, and have not traded it for a key.</summary>
    public static Caller OfInvited(ApiKey invitation) => new(UserIds.Of($"{Guest}of {invitation.Name}", invitation.Hash));

    public static string NameOf(string id) => id[..id.LastIndexOf(':')];

    /// <returns>Null: only a name was stored.</returns>
    public static string? IdOf(string? name, string? fingerprint) =>
        string.IsNullOrEmpty(name) ? UserIds.Local : fingerprint is null ? null : $"{name}:{fingerprint}";

    /// <summary>What a table's column of owners has. Where only a name was stored, it is no id.</summary>
    public static string OwnerOf(string? name, string? fingerprint) => IdOf(name, fingerprint) ?? $"{name}:?";

    public static string IdOfMachine(string name, string key) => UserIds.Of(NameOfMachine(name), key);

    /// <summary>Of a company's sign-in. It has nothing that the provider may change, such as a mail address. No key's name has a space.</summary>
    public static string IdOfSignIn(string issuer, string subject) =>
        UserIds.Of(SignIn + ValueHash.Of($"{issuer}\n{subject}")[..12], $"{issuer}\n{subject}");

    public static string IdOfService(string name) => UserIds.Of(name, "service");

    public static bool IsOfGuest(string id) => id.StartsWith(Guest, StringComparison.Ordinal);

    public static bool IsOfSignIn(string id) => id.StartsWith(SignIn, StringComparison.Ordinal);
}
