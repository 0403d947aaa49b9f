using System.Security.Cryptography;
using System.Text;

namespace Mesh.Chat.Tools;

/// <summary>A call in the making.</summary>
/// <param name="name">As the model wrote it.</param>
/// <param name="tool">Null where the request has none of that name.</param>
public sealed class ToolCall(int index, string name, Tool? tool)
{
    private readonly MemoryStream _arguments = new();
    private readonly CustomInput? _input = tool?.IsCustom == true ? new() : null;
    private int _taken;

    public int Index { get; } = index;
    public string Id { get; set; } = NewId();
    public string Name => tool?.OwnName ?? name;
    public string? Namespace => tool?.Namespace;
    public bool IsCustom => _input is not null;

    /// <inheritdoc cref="Tool.IsHosted"/>
    public bool IsHosted { get; init; } = tool?.IsHosted == true;

    /// <summary>All that was written of them, whether or not it was sent. Empty arguments are an empty object.</summary>
    public string WholeArguments => _arguments.Length == 0 ? "{}" : Encoding.UTF8.GetString(_arguments.GetBuffer(), 0, (int)_arguments.Length);

    /// <summary>False once its name was sent.</summary>
    public bool IsNew { get; private set; } = true;

    /// <summary>What was not sent yet: JSON, or the plain input of a custom tool.</summary>
    public ReadOnlySpan<byte> Arguments => _arguments.GetBuffer().AsSpan(_taken, (int)_arguments.Length - _taken);

    public bool HasNews => IsNew || Arguments.Length > 0;

    public static string NewId() => "call_" + RandomNumberGenerator.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789", 24);

    /// <summary>Takes the next byte of the arguments' JSON.</summary>
    public void Append(byte next)
    {
        if (_input is null)
            _arguments.WriteByte(next);
        else
            _input.Read(next, _arguments);
    }

    public void Append(ReadOnlySpan<byte> text)
    {
        foreach (var next in text)
            Append(next);
    }

    public void Take() => (IsNew, _taken) = (false, (int)_arguments.Length);
}
