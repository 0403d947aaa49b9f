namespace Mesh.Platform.Files;

/// <summary>A file cannot be opened until a person does something. The message names the file and the cause.</summary>
public sealed class UnreadableFileException(string message, Exception inner) : IOException(message, inner);
