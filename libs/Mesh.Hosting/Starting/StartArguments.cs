using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Mesh.Platform.Catalog;

namespace Mesh.Hosting.Starting;

/// <summary>The command line that starts a mesh: models, and settings in the forms that .NET's configuration takes. That alone would ignore any other word.</summary>
public static partial class StartArguments
{
    public const string Verbose = "verbose", Host = "Mesh:Host";

    private const string Models = "Mesh:Models", Model = "model";

    /// <summary>Those of .NET's host and of Aspire, which have no section.</summary>
    private static readonly HashSet<string> HostOptions = new(StringComparer.OrdinalIgnoreCase)
    {
        "environment", "urls", "contentRoot", "applicationName", "operation", "publisher", "output-path", "deploy", "step", "log-level", "clear-cache",
        "include-exception-details", "dcp-cli-path", "dcp-container-runtime", "dcp-dependency-check-timeout", "dcp-dashboard-path",
    };

    /// <returns>Each name has ':' between its sections. All models are one setting. <see cref="Verbose"/> has no value.</returns>
    /// <exception cref="WrongWordException">A word is neither a model nor a setting, or has no value.</exception>
    public static List<(string Name, string? Value)> Read(IReadOnlyList<string> words)
    {
        var (names, others) = (OptionsFor(words), new Argument<string[]>("others"));
        var command = new Command("start") { others };
        foreach (var option in names.Keys)
            command.Options.Add(option);
        var parsed = command.Parse([command.Name, .. words], new() { ResponseFileTokenReplacer = null, EnablePosixBundling = false });
        var given = parsed.CommandResult.Children.OfType<OptionResult>().Where(result => !result.Implicit)
            .SelectMany(result => ValuesOf(result, names[result.Option]))
            .Concat((parsed.GetResult(others)?.Tokens ?? []).Select(token => (Token: token, Setting: ModelOrSetting(token.Value))));
        // The order of the models counts, and of two values the later one wins.
        var line = parsed.Tokens.ToList();
        List<(string Name, string? Value)> settings = [.. given.OrderBy(one => line.IndexOf(one.Token)).Select(one => one.Setting)];
        var models = settings.Where(setting => setting.Name == Model).Select(setting => setting.Value).ToList();
        if (models.Count == 0)
            return settings;
        var named = settings.FindLast(IsModels).Value;
        settings.RemoveAll(setting => setting.Name == Model || IsModels(setting));
        return [.. settings, (Models, string.Join(';', named is null ? models : [named, .. models]))];

        static bool IsModels((string Name, string? Value) setting) => setting.Name.Equals(Models, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>With the setting that each stands for. No list has all settings, so one whose value is the next word gets an option here.</summary>
    private static Dictionary<Option, string> OptionsFor(IEnumerable<string> words) =>
        new(words.Distinct().Where(word => IsSetting(word) && (word[0] == '-' || (word[0] == '/' && !IsModel(word))))
            .Select(word => KeyValuePair.Create<Option, string>(new Option<string[]>(word), NameOf(word))))
        {
            [new Option<string[]>("--models", "--model", "-m")] = Model,
            [new Option<string[]>("--host")] = Host,
            [new Option<string[]>("--port")] = "Mesh:Port",
            [new Option<string[]>("--cert")] = "Mesh:CertificateFile",
            [new Option<string[]>("--cert-key")] = "Mesh:CertificateKeyFile",
            [new Option<bool>("--lan")] = "Mesh:Lan",
            [new Option<bool>("--verbose") { Arity = ArgumentArity.Zero }] = Verbose,
        };

    private static IEnumerable<(Token Token, (string Name, string? Value) Setting)> ValuesOf(OptionResult result, string name) =>
        result is { Option: Option<bool>, Tokens: [] } ? [(result.IdentifierToken!, (name, name == Verbose ? null : "true"))]
        // The parser would take the next option for the value.
        : result.Tokens.Count(token => token.Value is not ['-', '-', ..]) < result.IdentifierTokenCount && result.Option is not Option<bool>
            ? throw new WrongWordException(result.IdentifierToken!.Value, hasNoValue: true)
        : result.Tokens.Select(token => (token, (name, (string?)token.Value)));

    private static (string Name, string? Value) ModelOrSetting(string word) => word.Split('=', 2) switch
    {
        [var name, var value] when IsSetting(name) => (NameOf(name), value),
        _ when !word.StartsWith('-') && IsModel(word) => (Model, word),
        var parts => throw new WrongWordException(parts[0], hasNoValue: false),
    };

    private static string NameOf(string word) => (word is ['-', '-', .. var name] ? name : word.TrimStart('/')).Replace("__", ":");

    private static bool IsSetting(string word) => SettingName().IsMatch(NameOf(word)) || HostOptions.Contains(NameOf(word));

    /// <summary>Also a path that does not exist, so that the message can say so.</summary>
    private static bool IsModel(string word) =>
        ModelName.Is(word) || ModelName.IsOfStore(word) || ModelFiles.IsGguf(word) || word.EndsWith(".json", StringComparison.OrdinalIgnoreCase)
        || ServerAddress.Is(word) || SuggestedModel.Named(word) is not null || word.AsSpan(Math.Min(1, word.Length)).ContainsAny('/', '\\') || Path.Exists(word);

    [GeneratedRegex(@"\A[A-Za-z][A-Za-z0-9]*[:_][\w.:-]+\z")]
    private static partial Regex SettingName();
}

/// <param name="word">Without its value, which may be a secret.</param>
/// <param name="hasNoValue">False: it is unknown.</param>
public sealed class WrongWordException(string word, bool hasNoValue) : Exception(hasNoValue ? $"{word} has no value. Write {word}=VALUE." : $"Unknown argument '{word}'.")
{
    public string Word => word;

    public bool HasNoValue => hasNoValue;
}
