using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Contracts.Timing;
using Mesh.Features.Apps;
using Mesh.Governance.Checks;
using Mesh.Serving.Grading;

namespace Mesh.Features.Governance.Checks;

/// <param name="MaxTokens">Of a reply, without its reasoning.</param>
public sealed record QuestionSet(string Name, IReadOnlyList<LabelledQuestion> Questions, int MaxTokens);

/// <summary>Where the members' checks come from.</summary>
public interface ICheckSource
{
    /// <exception cref="ArtifactUnavailableException">Governance does not answer, or its answer is invalid.</exception>
    Task<IReadOnlyList<QuestionSet>> ReadAsync(CancellationToken cancellationToken);
}

/// <summary>The members' checks from the governance app. They are read for each run, so no router has an old list.</summary>
public sealed class GovernanceChecks(MeshApps apps, IArtifactSource artifacts, TimeProvider time) : ICheckSource
{
    /// <summary>Room for the working of a calculation.</summary>
    private const int MaxTokens = 256;

    private const int MaxListBytes = 64 << 10;
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(20);

    public async Task<IReadOnlyList<QuestionSet>> ReadAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ListTimeout, time, cancellationToken);
        try
        {
            var sets = new List<QuestionSet>();
            foreach (var set in await ListAsync(deadline.Token))
            {
                var bytes = await artifacts.FetchAsync(set.Hash, cancellationToken);
                if (Convert.ToHexStringLower(SHA256.HashData(bytes)) != set.Hash)
                    throw new InvalidDataException($"The file of '{set.Name}' does not have its hash.");
                sets.Add(new(set.Name, [.. CheckFile.Read(bytes).Select(QuestionOf)], MaxTokens));
            }
            return sets;
        }
        catch (Exception fault) when (fault is HttpRequestException or JsonException or InvalidDataException || deadline.HasPassed)
        {
            throw new ArtifactUnavailableException($"Failed to get the checks from governance: {fault.Message}", fault);
        }
    }

    private static LabelledQuestion QuestionOf(Check check) =>
        new("", check.Question, [.. check.Accept]) { Parts = [.. (check.Parts ?? []).Select(QuestionOf)] };

    private async Task<IReadOnlyList<CheckSet>> ListAsync(CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{MeshApp.Governance.Address}/governance/checks");
        using var response = await apps.Client.SendAsync(request, cancellationToken);
        await response.EnsureSuccessStatusCode().Content.LoadIntoBufferAsync(MaxListBytes, cancellationToken);
        return (await response.Content.ReadFromJsonAsync(CheckJson.Default.CheckSets, cancellationToken) ?? throw new JsonException("It is null.")).Sets;
    }
}
