using Mesh.Platform.Status;

namespace Mesh.Tool;

/// <summary>A table with one line a row, however narrow the terminal is. So names can be copied, and scripts can cut it.</summary>
internal static class Columns
{
    public static void Print(List<string[]> rows, Action<string> print)
    {
        var widths = new int[rows[0].Length];
        foreach (var row in rows)
            for (var i = 0; i < row.Length; i++)
                widths[i] = Math.Max(widths[i], (row[i] = PlainText.Of(row[i])).Length);
        foreach (var row in rows)
        {
            for (var i = 0; i < row.Length; i++)
                row[i] = row[i].PadRight(widths[i]);
            print(string.Join("   ", row).TrimEnd());
        }
    }
}
