using System.Text.RegularExpressions;
using Mesh.Platform.Catalog;

namespace Mesh.Hub.Names;

/// <summary>
/// A model of the hub as people name it: <c>hf:OWNER/REPO</c>, <c>hf:OWNER/REPO:QUANT</c>, <c>hf:OWNER/REPO/FILE.gguf</c> or <c>hf:OWNER/REPO/FOLDER/</c>.
/// <c>@REVISION</c> may follow the repository.
/// </summary>
public sealed partial record HubName
{
    /// <summary>What a repository is asked for when the name does not say.</summary>
    internal const string UsualQuantisation = "Q4_K_M";

    private const string Right = "hf:OWNER/REPO, hf:OWNER/REPO:QUANT (as Q4_K_M), hf:OWNER/REPO/FILE.gguf, or the address of such a page of the hub";

    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    private const string Part = "[a-z0-9][a-z0-9_.-]{0,95}";

    // A revision is a path below refs in the cache, so none of its steps begins with a dot.
    private const string Revisions = "[a-z0-9_][a-z0-9_.-]{0,95}(%2F[a-z0-9_][a-z0-9_.-]{0,95}){0,4}";

    // No folder begins with a dot: none leads out of the cache.
    private const string Segment = """[^./\\:*?"<>|\x00-\x1f][^/\\:*?"<>|\x00-\x1f]{0,200}""";

    internal HubName(string repository, string? quantisation = null, string? file = null) => (Repository, Quantisation, File) = (repository, quantisation, file);

    /// <summary>OWNER/REPO.</summary>
    public string Repository { get; }

    /// <summary>Null: the usual one.</summary>
    public string? Quantisation { get; internal init; }

    /// <summary>The path in the repository; of a split model that of any part.</summary>
    public string? File { get; }

    /// <summary>The folder of the repository in which the model is chosen, with '/' at its end. Null: all of it.</summary>
    public string? Folder { get; private init; }

    /// <summary>A branch, tag or commit. Null: the main branch, or any version that is on this machine.</summary>
    public string? Revision { get; internal init; }

    /// <summary>As an entry of <c>Mesh__Models</c>, where ';' would end it: only an address can escape that.</summary>
    public string Entry => File?.Contains(';') == true ? $"hf://{Repository}{At}/{string.Join('/', File.Split('/').Select(Uri.EscapeDataString))}" : ToString();

    private string At => Revision is null ? "" : $"@{Uri.EscapeDataString(Revision)}";

    /// <param name="text">A name, or an address of the hub.</param>
    /// <param name="endpoint">Of a hub whose addresses count besides the public one's.</param>
    /// <exception cref="HubException">It is no such name; the message says what would be right.</exception>
    public static HubName Parse(string text, Uri? endpoint = null)
    {
        try
        {
            text = HubAddress.ToName(text, endpoint?.AbsoluteUri);
        }
        catch (CatalogException fault)
        {
            throw new HubException(HubFault.Wrong, fault.Message);
        }
        if (Form().Match(text) is { Success: true } match && match.Groups["repository"].Value is var repository && !repository.Contains("--") && !repository.Contains(".."))
            return new(repository, Value(match, "quant"), Value(match, "file"))
            {
                Folder = Value(match, "folder"),
                Revision = Value(match, "revision") is { } revision and not "main" ? Uri.UnescapeDataString(revision) : null,
            };
        var missing = !text.StartsWith(ModelName.Hub, StringComparison.OrdinalIgnoreCase) && Form().IsMatch(ModelName.Hub + text) ? $" Did you mean '{ModelName.Hub}{text}'?" : "";
        throw new HubException(HubFault.Wrong, $"'{text}' is not a valid model name. Use {Right}.{missing}");
    }

    /// <summary>False only where the names alone show that they mean different files.</summary>
    public bool MayMeanSameFile(HubName other)
    {
        return Repository.Equals(other.Repository, StringComparison.OrdinalIgnoreCase) && Revision == other.Revision
            && ((Named(this), Named(other)) is not ({ } own, { } its) || own == its);

        static string? Named(HubName name) => ModelFile.Family(name.Quantisation ?? ModelFile.QuantisationOf(name.File ?? ""));
    }

    /// <summary>The name of one file in the same version of the repository.</summary>
    internal HubName WithFile(string file) => new(Repository, file: file) { Revision = Revision };

    /// <summary>Whether a path that somebody else gives is that of a GGUF file, and can be one in the cache.</summary>
    internal static bool IsFile(string path) => Form().Match($"{ModelName.Hub}owner/repository/{path}") is { Success: true } match && match.Groups["file"].Success;

    internal static bool IsRepository(string text) =>
        Form().Match(ModelName.Hub + text).Groups["repository"].Value is [_, ..] it && it == text;

    public override string ToString() => $"{ModelName.Hub}{Repository}{At}{(Quantisation is null ? "" : $":{Quantisation}")}{((File ?? Folder) is { } path ? $"/{path}" : "")}";

    private static string? Value(Match match, string group) => match.Groups[group] is { Success: true } found ? found.Value : null;

    [GeneratedRegex($@"^hf:(?<repository>{Part}/{Part})(@(?<revision>{Revisions}))?" +
        $@"(:(?<quant>[a-z0-9_.-]{{1,40}})|/(?<file>({Segment}/){{0,8}}{Segment}(?<=\.gguf))|/(?<folder>({Segment}/){{1,8}})|/)?\z", Options)]
    private static partial Regex Form();
}
