using System.Runtime.InteropServices;
using Mesh.Chat.Text;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Rules;
using Mesh.Templates;

namespace Mesh.Chat.Tools;

/// <summary>Makes a JSON object of arguments that a model writes one by one. Each is passed on when it is whole.</summary>
/// <param name="arguments">What the schema admits; null where it is not known.</param>
internal sealed class ParameterReader(ParameterForm form, TokenSpelling spelling, Rule? arguments, ToolCall call)
{
    private readonly byte[] _before = spelling.Spell(form.Before), _afterName = spelling.Spell(form.AfterName), _after = spelling.Spell(form.After);
    private readonly List<byte> _held = [];
    private string? _name;   // of the argument that is read
    private bool _hasSome;

    /// <summary>When the arguments are over, the bytes that are no longer theirs; else null.</summary>
    public byte[]? Append(byte next)
    {
        _held.Add(next);
        var held = CollectionsMarshal.AsSpan(_held);
        if (_name is null && !held[..Math.Min(held.Length, _before.Length)].SequenceEqual(_before.AsSpan(0, Math.Min(held.Length, _before.Length))))
        {
            call.Append(_hasSome ? "}"u8 : "{}"u8);
            return [.. _held];
        }
        if (_name is null && held.Length > _before.Length && held[_before.Length..].EndsWith(_afterName))
        {
            _name = System.Text.Encoding.UTF8.GetString(held[_before.Length..^_afterName.Length]);
            _held.Clear();
        }
        else if (_name is not null && held.EndsWith(_after))
        {
            call.Append(_hasSome ? ", "u8 : "{"u8);
            call.Append(JsonTexts.Of(_name));
            call.Append(": "u8);
            call.Append(ParameterValue.Of(arguments, _name).ToJson(held[..^_after.Length]));
            (_name, _hasSome) = (null, true);
            _held.Clear();
        }
        return null;
    }
}
