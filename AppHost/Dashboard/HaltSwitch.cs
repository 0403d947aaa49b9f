using System.Net.Http.Json;
using System.Security.Cryptography;
using Aspire.Hosting.MeshModels;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Hosting;

namespace AppHost.Dashboard;

/// <summary>Halts and resumes a development mesh as the console does: the router signs for the owner, and governance checks the signatures.</summary>
internal sealed class HaltSwitch(RouterAccess access, TimeProvider time)
{
    /// <summary>A new halt is first recorded, and then it undoes the last changes. Until then it cannot be ended.</summary>
    private static readonly TimeSpan UndoTimeout = TimeSpan.FromSeconds(60), UndoPollInterval = TimeSpan.FromSeconds(1);

    private static readonly string[] ResumingRoles = ["approver", "oncall", "admin"];

    private static string Nonce => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private long Now => time.GetUtcNow().ToUnixTimeSeconds();

    /// <returns>What happened, for people.</returns>
    public async Task<string> HaltAsync(string reason, CancellationToken cancellationToken)
    {
        try
        {
            if (await access.SignInAsync(cancellationToken) is [])
                throw new RouterException("A member must sign a halt, and AppHost has no member's key.");
            var order = SignedAct.TextOf(new HaltOrder(DevelopmentAdmin.MeshName, DevelopmentAdmin.Name, reason, Now, Nonce));
            var note = await SignAsync(order, DevelopmentAdmin.Name, cancellationToken);
            return (await SendAsync("/governance/halt", note, cancellationToken)).Describe("Halted");
        }
        catch (RouterException fault)
        {
            // That command signs by itself, so it also works at a rate limit.
            throw new RouterException($"{fault.Message} Run: mesh halt --as MEMBER --reason TEXT");
        }
    }

    /// <inheritdoc cref="HaltAsync"/>
    public async Task<string> ResumeAsync(string reason, CancellationToken cancellationToken)
    {
        var held = await access.SignInAsync(cancellationToken);
        if (held is [])
            throw NeedsMembers();
        var halts = (await GetAsync<HaltList>("/governance/halt", cancellationToken)).Halts;
        var members = (await GetAsync<MemberList>("/governance/configuration", cancellationToken)).Members
            .Where(member => held.Contains(member.Name) && member.Roles.Intersect(ResumingRoles).Any()).Select(member => member.Name).ToList();
        Delivery? delivery = null;
        // One order for each member who halted: if two of three did, no two may sign for both.
        foreach (var ids in halts.GroupBy(halt => halt.Requester, halt => halt.Id))
        {
            if (members.Where(member => member != ids.Key).ToList() is not [var first, var second, ..])
                throw NeedsMembers();
            var order = SignedAct.TextOf(new ResumeOrder(DevelopmentAdmin.MeshName, [.. ids], reason, Now, Nonce));
            // A note is its text, an empty line, and a line for each signature.
            var note = await SignAsync(order, first, cancellationToken) + (await SignAsync(order, second, cancellationToken))[(order.Length + 1)..];
            delivery = await EndAsync(note, cancellationToken);
        }
        return delivery?.Describe("Resumed") ?? throw new RouterException("The mesh is not halted.");
    }

    private static RouterException NeedsMembers() => new(
        "Two members who did not halt must sign, and AppHost does not have their keys. Run: mesh resume --as MEMBER --as OTHER --reason TEXT");

    private async Task<Delivery> EndAsync(string note, CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); ; await Task.Delay(UndoPollInterval, time, cancellationToken))
        {
            try
            {
                return await SendAsync("/governance/resume", note, cancellationToken);
            }
            catch (RouterException fault) when (fault.Code is "not_found" or "too_early" && time.GetElapsedTime(began) < UndoTimeout)
            {
                // The halt is still at work.
            }
        }
    }

    private async Task<string> SignAsync(string text, string member, CancellationToken cancellationToken) =>
        (await access.Router.PostAsync<Signed>("/mesh/owner/signatures", JsonContent.Create(new { text, member }), cancellationToken)).Note;

    private Task<Delivery> SendAsync(string path, string note, CancellationToken cancellationToken) =>
        access.Router.PostAsync<Delivery>(path, new StringContent(note), cancellationToken);

    private Task<T> GetAsync<T>(string path, CancellationToken cancellationToken) => access.Router.GetAsync<T>(path, cancellationToken);

    private sealed record Signed(string Note);

    private sealed record HaltList(Halt[] Halts);

    private sealed record Halt(string Id, string? Requester);

    private sealed record MemberList(Member[] Members);

    private sealed record Member(string Name, string[] Roles);

    private sealed record Delivery(string[]? Reached, string[]? Unreached)
    {
        public string Describe(string verb) =>
            (Reached is [_, ..] ? $"{verb}: {string.Join(", ", Reached)}." : $"{verb}.")
            + (Unreached is [_, ..] ? $" Not reached: {string.Join(", ", Unreached)}." : "");
    }
}
