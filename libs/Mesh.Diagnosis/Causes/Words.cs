using System.Globalization;
using Mesh.Contracts.Records;
using Mesh.Diagnosis.Layouts;

namespace Mesh.Diagnosis.Causes;

/// <summary>Names and numbers in sentences. Names come from outside, so they are always quoted and cut.</summary>
internal static class Words
{
    private const int MaxName = 100, MaxNames = 4;

    public static string Quoted(string name) =>
        $"'{string.Concat(name.EnumerateRunes().Where(rune => !System.Text.Rune.IsControl(rune)).Take(MaxName))}'";

    public static string Model(this MeshLayout layout, string expert) => Quoted(layout.Models.GetValueOrDefault(expert)?.Name ?? expert);

    public static string Machine(ReplicaWork work) => Quoted(work.HostName ?? work.Machine);

    public static string Listed(IEnumerable<string> names) => names.Distinct().ToList() switch
    {
        { Count: > MaxNames } all => $"{string.Join(", ", all[..MaxNames])} and {all.Count - MaxNames} more",
        [_, .., var last] all => $"{string.Join(", ", all[..^1])} and {last}",
        var all => string.Concat(all),
    };

    public static string From(RequestRecord record) =>
        record.Key is { } key ? $" from the {(record.Door ? "machine" : "key")} {Quoted(key)}" : "";

    public static string Number(double value) => value.ToString("N0", CultureInfo.InvariantCulture);

    public static string Count(long count, string thing) => $"{Number(count)} {thing}{(count == 1 ? "" : "s")}";

    public static string Size(long bytes) =>
        bytes < 1 << 30 ? $"{Number(bytes / 1048576.0)} MiB" : string.Create(CultureInfo.InvariantCulture, $"{bytes / 1073741824.0:0.0} GiB");
}
