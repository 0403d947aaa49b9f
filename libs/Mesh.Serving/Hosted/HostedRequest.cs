using Mesh.Contracts.Documents;

namespace Mesh.Serving.Hosted;

/// <summary>What a request chooses among the tools that the mesh runs itself. It can name no address and no command.</summary>
/// <param name="Search">Null: no query may leave the mesh.</param>
public sealed record HostedRequest(IReadOnlyList<ServerChoice> Servers, SearchChoice? Search)
{
    public static readonly HostedRequest None = new([], null);

    /// <summary>Of its file search. Null: it has none.</summary>
    public DocumentQuery? Files { get; init; }

    /// <summary>The user's yes or no to calls of an earlier answer, by their ids.</summary>
    public IReadOnlyDictionary<string, bool> Approvals { get; init; } = new Dictionary<string, bool>();

    /// <summary>All its servers, where <c>tool_choice</c> keeps some of their tools from the model. That does not hold up an approved call.</summary>
    public IReadOnlyList<ServerChoice>? Approvable { get; init; }

    /// <summary>The first round must be a call.</summary>
    public bool MustCall { get; init; }

    public bool Parallel { get; init; } = true;

    /// <summary>The most calls that the model may make. The mesh has a limit of its own.</summary>
    public int MaxCalls { get; init; } = int.MaxValue;

    /// <summary>The names of servers that the request asks for, and that its caller does not have.</summary>
    public IReadOnlyList<string> Unknown { get; init; } = [];

    /// <summary>Its answer may cite sources.</summary>
    public bool Searches => Search is not null || Files is not null;

    /// <summary>Without any, the request is answered as if the mesh had no tools.</summary>
    public bool HasWork => Servers.Count > 0 || Searches || Approvals.Count > 0;

    /// <summary>The sentences for <see cref="Unknown"/>.</summary>
    public IEnumerable<string> Warnings => Unknown.Select(name => $"The tool server '{name}' is left out: it is not set up, or not granted to you.");
}

/// <summary>One MCP server of a request.</summary>
/// <param name="Tools">Null: all that it has.</param>
public sealed record ServerChoice(string Name, IReadOnlyList<string>? Tools)
{
    /// <summary>Of the server that the user means. If another one has the name now, every call needs approval.</summary>
    public string? Id { get; init; }

    /// <summary>What the user has said of all its tools: true asks before each call, and false does not. Null: the owner's choice holds.</summary>
    public bool? Asks { get; init; }

    /// <summary>As <see cref="Asks"/>, for single tools.</summary>
    public IReadOnlyDictionary<string, bool> AsksFor { get; init; } = new Dictionary<string, bool>();

    /// <param name="isAllowed">By the owner.</param>
    public bool NeedsApproval(string tool, bool isAllowed) => AsksFor.TryGetValue(tool, out var asks) ? asks : Asks ?? !isAllowed;
}

/// <summary>How a request searches the web.</summary>
public sealed record SearchChoice
{
    /// <summary>The tool's name for the model, and in every API.</summary>
    public const string Name = "web_search";

    /// <summary>In characters.</summary>
    public const int MaxQuery = 400;

    /// <summary>The most results of one search that the model reads.</summary>
    public int Results { get; init; } = 5;

    public int MaxUses { get; init; } = int.MaxValue;

    /// <inheritdoc cref="Contracts.Requests.SearchQuery.Allowed"/>
    public IReadOnlyList<string> Allowed { get; init; } = [];

    public IReadOnlyList<string> Blocked { get; init; } = [];

    /// <summary>The client shows the answer's text as what was found, so no text may follow a failed search.</summary>
    public bool EndsOnFailure { get; init; }
}
