namespace Mesh.Inference.PromptCache;

// Background work keeps only the checkpoints of its prompts, without which some models cannot go on with a text. They use spare RAM.
internal sealed partial class BlockStore
{
    /// <summary>Whether a checkpoint of so many bytes fits beside people's blocks.</summary>
    public bool HasSpareRoom(long bytes) => KeepsAll(Room.Checkpoints - bytes, Room.Total - bytes);

    /// <summary>Whether people's blocks would all stay if a lane left this room.</summary>
    public bool WouldKeepAll(object lane, StoreRoom room)
    {
        lock (_gate)
            return KeepsAll(Room.Checkpoints - _rooms[lane].Checkpoints + room.Checkpoints, Room.Total - _rooms[lane].Total + room.Total);
    }

    /// <summary>Whether conversations of so many bytes would push out nothing but what was read ahead.</summary>
    public bool HasRoomFor(long bytes)
    {
        var room = Room;
        lock (_gate)
            return bytes + _conversations.Sum(block => block.Scope.IsAhead ? 0 : block.RamBytes)
                <= Math.Min(room.Conversations, room.Total - _checkpointBytes);
    }

    private bool KeepsAll(long forCheckpoints, long total)
    {
        lock (_gate)
        {
            var checkpoints = _checkpoints.Sum(block => block.Scope.IsBackground ? 0 : block.RamBytes);
            return checkpoints <= forCheckpoints && checkpoints + _conversationBytes <= total;
        }
    }

    private void TrimBackground(StoreRoom room, long coming)
    {
        while ((_checkpointBytes + coming > room.Checkpoints || Bytes + coming > room.Total || _checkpoints.Count > MaxInRam)
            && _checkpoints.Where(block => block.Scope.IsBackground).MinBy(block => block.Stamp) is { } oldest)
            Remove(oldest);
    }
}
