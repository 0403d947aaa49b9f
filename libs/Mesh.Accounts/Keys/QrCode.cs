using System.Text;
using ZXing;
using ZXing.Common;
using ZXing.QrCode;

namespace Mesh.Accounts.Keys;

/// <summary>The QR code of a sign-in link, with its margin.</summary>
public static class QrCode
{
    /// <summary>A <c>data:</c> address of an SVG picture.</summary>
    public static string Picture(string text)
    {
        var dark = Encode(text);
        var squares = from y in Enumerable.Range(0, dark.Height) from x in Enumerable.Range(0, dark.Width) where dark[x, y] select $"M{x} {y}h1v1h-1z";
        var svg = $"<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {dark.Width} {dark.Height}' shape-rendering='crispEdges'>"
            + $"<rect width='100%' height='100%' fill='white'/><path d='{string.Concat(squares)}'/></svg>";
        return $"data:image/svg+xml;base64,{Convert.ToBase64String(Encoding.ASCII.GetBytes(svg))}";
    }

    /// <summary>As text, with two rows in each line. The characters are its light parts, so it needs a dark background.</summary>
    public static string[] Draw(string text)
    {
        var dark = Encode(text);
        return [.. Enumerable.Range(0, (dark.Height + 1) / 2)
            .Select(line => string.Concat(Enumerable.Range(0, dark.Width).Select(x => At(x, 2 * line))))];

        char At(int x, int y) => (dark[x, y], y + 1 < dark.Height && dark[x, y + 1]) switch
        {
            (false, false) => '█',
            (false, true) => '▀',
            (true, false) => '▄',
            (true, true) => ' ',
        };
    }

    private static BitMatrix Encode(string text) => new QRCodeWriter().encode(text, BarcodeFormat.QR_CODE, width: 0, height: 0);
}
