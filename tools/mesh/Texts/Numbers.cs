using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Mesh.Contracts.Texts;

namespace Mesh.Tool.Texts;

/// <summary>Numbers as people write them on the command line. The library's own parser takes the comma of 0,7 for a separator of thousands and reads 7.</summary>
internal static class Numbers
{
    public static bool TryParse(ReadOnlySpan<char> text, out double number) => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out number) && double.IsFinite(number);

    /// <summary>Why a text is no number, and how to write it.</summary>
    public static string Fault(string text) => $"'{text}' is not a number: write {Expected.WithPoint(text) ?? "it as 0.7"}.";

    /// <summary>Has every option and argument of a command and those below it read numbers so.</summary>
    public static void ReadIn(Command command)
    {
        foreach (var option in command.Options)
            if (option is Option<double> number)
                number.CustomParser = result => Parse(result, number.Name) ?? 0;
            else if (option is Option<double?> optional)
                optional.CustomParser = result => Parse(result, optional.Name);
        foreach (var below in command.Subcommands)
            ReadIn(below);
    }

    /// <summary>Adds the check to an option whose value is a number.</summary>
    public static void AtLeast(Option<int> option, int least) => option.Validators.Add(result =>
    {
        if (result.GetValueOrDefault<int>() < least)
            result.AddError($"{option.Name} must be {least} or more.");
    });

    private static double? Parse(ArgumentResult result, string option)
    {
        if (TryParse(result.Tokens[0].Value, out var number))
            return number;
        result.AddError(double.IsFinite(number) ? $"{option}: {Fault(result.Tokens[0].Value)}" : $"{option}: {result.Tokens[0].Value} is out of range; give a number such as 0.7.");
        return null;
    }
}
