namespace Mesh.Tool.Launching;

/// <summary>Reads the arguments of a coding tool, up to its <c>--</c>.</summary>
internal static class ToolOptions
{
    /// <summary>Removes an option in both forms, <c>NAME VALUE</c> and <c>NAME=VALUE</c>.</summary>
    /// <returns>Its last value or null, and the other arguments.</returns>
    public static (string? Value, string[] Others) Take(string[] arguments, params string[] names)
    {
        var (rest, others) = (new Queue<string>(arguments), new List<string>());
        string? value = null;
        while (rest.TryPeek(out var word) && word != "--")
            if (names.Contains(rest.Dequeue()) && rest.TryPeek(out var next) && next != "--")
                value = rest.Dequeue();
            else if (word.Split('=', 2) is [var name, var joined] && names.Contains(name))
                value = joined;
            else
                others.Add(word);
        return (value, [.. others, .. rest]);
    }
}
