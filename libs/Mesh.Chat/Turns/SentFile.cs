using System.Runtime.InteropServices;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Chat.Turns;

/// <summary>
/// A file as a request has it. It travels among a turn's <see cref="ChatTurn.Images"/>, which keep their places when turns are joined.
/// Its text replaces it before the request is planned.
/// </summary>
public sealed class SentFile(string path) : ImageSource(path)
{
    private const string Note = "[A file is left out here.]";
    private const int MaxName = 512, MaxId = 128;

    public string? Name { get; private set; }

    /// <summary>What the client tells the model about it.</summary>
    public string? Context { get; private set; }

    /// <summary>Of an uploaded file.</summary>
    public string? Id { get; private set; }

    /// <summary>Of a document that came as text.</summary>
    public string? Text { get; private set; }

    /// <summary>It came as blocks of content, and some of them are no text.</summary>
    public bool HasImages { get; private set; }

    /// <summary>Why a part outside the question gives no file, in whole sentences.</summary>
    public string? Fault { get; private set; }

    /// <summary>Its base64 or data URL: a JSON string in UTF-8, with its quotes and escapes.</summary>
    public ReadOnlyMemory<byte> Json { get; private set; }

    /// <summary>Reads the <see cref="Json"/> of a file that is stored with an earlier response.</summary>
    public Func<CancellationToken, Task<byte[]>>? Stored { get; set; }

    public static bool IsFile(string? type) => type is "document" or "file" or "input_file";

    /// <summary>It allocates nothing, since every request is asked.</summary>
    public static bool AreIn(IReadOnlyList<ChatTurn> turns)
    {
        for (var turn = 0; turn < turns.Count; turn++)
            for (var part = 0; part < turns[turn].Images.Count; part++)
                if (turns[turn].Images[part].Source is SentFile)
                    return true;
        return false;
    }

    /// <summary>Where such a part should have its base64.</summary>
    public static (JsonFields Owner, string Name) FieldOf(in JsonFields part) =>
        part.TryGet("source", out var source) && AgentParts.TypeOf(source) == "base64" ? (part.Object("source")!.Value, "data")
        : part.TryGet("file", out var file) && file.ValueKind == JsonValueKind.Object ? (part.Object("file")!.Value, "file_data")
        : (part, "file_data");

    /// <inheritdoc cref="Attachments.Read"/>
    internal static TurnContent Read(in JsonFields part, string type, bool isQuestion, string around)
    {
        var file = new SentFile(part.Path("").TrimEnd('.'));
        try
        {
            if (type == "document")
                file.ReadAnthropic(part);
            else
                file.ReadOpenAI(FieldOf(part).Owner);
        }
        catch (ApiException refusal) when (!isQuestion)
        {
            file.Fault = refusal.Message;
        }
        // Labels know a message by this text.
        var text = around + (file.Text ?? Note) + around;
        return new(text, [new(file, 0, text.Length) { IsInQuestion = isQuestion }]);
    }

    /// <summary>The <see cref="Json"/>, wherever it is.</summary>
    /// <param name="reserve">Gets the bytes that did not come in the request's body. It may refuse them.</param>
    public async Task<ReadOnlyMemory<byte>> LoadAsync(Action<long>? reserve, CancellationToken cancellationToken)
    {
        if (Stored is null)
            return Json;
        (Json, Stored) = (await Stored(cancellationToken), null);
        reserve?.Invoke(Json.Length);
        return Json;
    }

    private void ReadOpenAI(in JsonFields file)
    {
        Name = file.Text("filename", MaxName);
        if (file.HasSome("file_id"))
            Id = file.Text("file_id", MaxId);
        else if (file.HasSome("file_url") && !file.HasSome("file_data"))
            throw NoDownload(file.Path("file_url"));
        else
            ReadBase64(file, "file_data");
    }

    private void ReadAnthropic(in JsonFields block)
    {
        (Name, Context) = (block.Text("title", MaxName), block.Text("context"));
        var source = block.Object("source") ?? throw ApiErrors.Missing(block.Path("source"));
        switch (source.Name("type", "base64", "text", "content", "file", "url") ?? throw ApiErrors.Missing(source.Path("type")))
        {
            case "base64":
                ReadBase64(source, "data");
                break;
            case "text":
                Text = source.RequiredText("data", int.MaxValue);
                break;
            case "content":
                var content = TextParts.Read(source, "content", required: true, TextPlace.Document, "text");
                (Text, HasImages) = (content.Text, content.Images.Count > 0);
                break;
            case "file":
                Id = source.RequiredText("file_id", MaxId);
                break;
            default:
                throw NoDownload(source.Path("url"));
        }
    }

    private void ReadBase64(in JsonFields owner, string name) =>
        Json = !owner.TryGet(name, out var value) ? throw ApiErrors.Missing(owner.Path(name))
            : value.ValueKind == JsonValueKind.String ? JsonMarshal.GetRawUtf8Value(value).ToArray()
            : throw ApiErrors.WrongType(owner.Path(name), "a string", JsonFields.Kind(value));

    private static ApiException NoDownload(string path) => ApiErrors.Unsupported(path,
        $"Unsupported parameter: '{path}'. The mesh downloads no files. Send the file as base64, or upload it to /v1/files.");
}
