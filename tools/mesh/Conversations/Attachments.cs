using Mesh.Contracts.Images;
using Mesh.Platform.Files;

namespace Mesh.Tool.Conversations;

/// <summary>The images for the next question.</summary>
internal sealed class Attachments
{
    public static readonly string Limit = $"A conversation holds at most {ImageLimits.Count} images, of {ImageLimits.RequestBytes >> 20} MiB in all.";

    private List<byte[]> _images = [];

    public IReadOnlyList<byte[]> Images => _images;

    public static bool Fit(IReadOnlyList<byte[]> images) => images.Count <= ImageLimits.Count && images.Sum(image => image.LongLength) <= ImageLimits.RequestBytes;

    /// <exception cref="ToolException">A file cannot be used. Then none is added.</exception>
    public void Add(IEnumerable<string> paths) => Add(paths.Select(Read));

    /// <summary>Does nothing if the same image is attached already.</summary>
    /// <exception cref="ToolException">The file cannot be used.</exception>
    public void AddOnce(string path)
    {
        var file = Read(path);
        if (!_images.Exists(image => image.AsSpan().SequenceEqual(file)))
            Add([file]);
    }

    private void Add(IEnumerable<byte[]> files)
    {
        List<byte[]> images = [.. _images];
        foreach (var file in files)
        {
            images.Add(file);
            if (!Fit(images))
                throw ToolException.Usage($"{Limit} Attach fewer or smaller ones.");
        }
        _images = images;
    }

    public IReadOnlyList<byte[]> Take()
    {
        var taken = _images;
        _images = [];
        return taken;
    }

    private static byte[] Read(string path)
    {
        if (path.Split(':', 2) is ["http" or "https" or "data", _])
            throw ToolException.Usage("An image must be a file, not a URL. Download it first.");
        try
        {
            var file = TextFile.ReadBytes(path, ImageLimits.Bytes);
            ImageHeader.Check(file);
            return file;
        }
        catch (Exception fault) when (fault is ImageException or IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw ToolException.Usage(fault switch
            {
                ImageException => $"{path}: {fault.Message}",
                FileNotFoundException or DirectoryNotFoundException => $"There is no file '{path}'.",
                InvalidDataException => $"{fault.Message} Scale it down, or save it as JPEG.",
                _ => fault.Message,
            });
        }
    }
}
