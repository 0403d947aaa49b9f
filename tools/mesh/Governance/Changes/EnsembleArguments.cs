using System.CommandLine;
using Mesh.Ensemble;

namespace Mesh.Tool.Governance.Changes;

/// <summary>The settings that people govern, as options; ranges are checked by the mesh.</summary>
internal sealed class EnsembleArguments
{
    private readonly List<(EnsembleSetting Setting, Func<ParseResult, object?> Read)> _options = [];

    /// <param name="names">Which of them; all unless given.</param>
    public EnsembleArguments(Command command, params string[] names)
    {
        foreach (var setting in EnsembleSetting.Governed.Where(s => names.Length == 0 || names.Contains(s.Name)))
        {
            var (option, read) = setting.Kind switch
            {
                SettingKind.Integer => Make<int?>(setting),
                SettingKind.Number => Make<double?>(setting),
                SettingKind.Flag => Make<bool?>(setting),
                _ => Make<string?>(setting, setting.Choices),
            };
            command.Options.Add(option);
            _options.Add((setting, read));
        }
    }

    /// <exception cref="ToolException">None is named.</exception>
    public EnsembleSettings Read(ParseResult arguments)
    {
        var settings = _options.Aggregate(new EnsembleSettings(), (all, option) => all.With(new() { [option.Setting.Name] = option.Read(arguments) }));
        return !settings.IsEmpty ? settings : throw ToolException.Usage($"Specify at least one setting: {string.Join(", ", _options.Select(o => NameOf(o.Setting)))}.");
    }

    private static string NameOf(EnsembleSetting setting) => "--" + setting.Name.Replace('_', '-');

    private static (Option, Func<ParseResult, object?>) Make<T>(EnsembleSetting setting, IReadOnlyList<string>? choices = null)
    {
        var option = new Option<T>(NameOf(setting)) { Description = setting.Help };
        if (choices is not null)
            option.AcceptOnlyFromAmong([.. choices]);
        return (option, arguments => arguments.GetValue(option));
    }
}
