// Grouped-query attention with rotary positions, as llama.cpp computes it for the Llama architecture. WIDTH, HEADS, KV_HEADS and ROPE_BASE come from the compiler's options.
#pragma once
#include <cmath>

#include "matrix.h"

constexpr int HEAD = WIDTH / HEADS, GROUP = HEADS / KV_HEADS;
constexpr int KEYS = WIDTH, VALUES = KEYS + KV_HEADS * HEAD, QKV = VALUES + KV_HEADS * HEAD;  // A token's row: queries, keys, values.

// The tokens are a beginning, then examples that each continue it and do not see each other. So a system text is computed once a step.
class Attention {
public:
    // starts[t] is the first token of the example that t belongs to, and 0 in the beginning.
    Attention(int tokens, int beginning, const int* starts) : _tokens(tokens), _beginning(beginning), _starts(starts), _turns(tokens * HEAD),
        _keys(tokens * HEAD), _values(tokens * HEAD), _shares(GROUP * tokens), _changes(GROUP * tokens) {
        for (int t = 0; t < tokens; t++)
            for (int i = 0, position = t < beginning ? t : beginning + t - starts[t]; i < HEAD; i += 2) {
                float angle = position * std::pow(float(ROPE_BASE), -float(i) / HEAD);
                _turns[t * HEAD + i] = std::cos(angle), _turns[t * HEAD + i + 1] = std::sin(angle);
            }
    }

    // Turns the queries and keys of qkv in place.
    void forward(float* qkv, float* output) {
        turn(qkv, 1);
        for (int head = 0; head < KV_HEADS; head++) {
            transpose(qkv + KEYS + head * HEAD, _keys);
            for (int t = 0; t < _tokens; t++) {
                weigh(t, qkv + t * QKV + head * GROUP * HEAD);
                gather(_shares, qkv + VALUES + head * HEAD, output + t * WIDTH + head * GROUP * HEAD);
            }
        }
    }

    // The shares are computed again: that is cheaper than keeping them.
    void backward(const float* qkv, const float* output_gradient, float* gradient) {
        std::fill_n(gradient, _tokens * QKV, 0.f);
        for (int head = 0; head < KV_HEADS; head++) {
            transpose(qkv + KEYS + head * HEAD, _keys);
            transpose(qkv + VALUES + head * HEAD, _values);
            for (int t = 0; t < _tokens; t++) {
                const float *queries = qkv + t * QKV + head * GROUP * HEAD, *wishes = output_gradient + t * WIDTH + head * GROUP * HEAD;
                weigh(t, queries);
                score(wishes, _values, _changes);
                for (int g = 0, count = _seen.size(); g < GROUP; g++) {
                    float *shares = &_shares[g * _tokens], *changes = &_changes[g * _tokens], mean = 0;
                    for (int i = 0; i < count; i++)
                        mean += shares[i] * changes[i];
                    for (int i = 0; i < count; i++)
                        changes[i] = shares[i] * (changes[i] - mean) * SCALE;
                }
                gather(_changes, qkv + KEYS + head * HEAD, gradient + t * QKV + head * GROUP * HEAD);
                scatter(_changes, queries, gradient + KEYS + head * HEAD);
                scatter(_shares, wishes, gradient + VALUES + head * HEAD);
            }
        }
        turn(gradient, -1);
    }

private:
    static constexpr int PARTS = HEAD / LANES, UNSEEN = -1;
    const float SCALE = 1 / std::sqrt(float(HEAD));
    const int _tokens, _beginning, *_starts;
    Buffer _turns, _keys, _values, _shares, _changes;
    std::vector<int> _runs, _seen;  // The runs of LANES tokens that the present token looks into, and each of their tokens or UNSEEN.

    void turn(float* qkv, float direction) const {
        for (int t = 0; t < _tokens; t++)
            for (int head = 0; head < VALUES; head += HEAD) {
                float* __restrict x = qkv + t * QKV + head;
                const float* __restrict turns = &_turns[t * HEAD];
                for (int i = 0; i < HEAD; i += 2) {
                    float a = x[i], b = x[i + 1], cos = turns[i], sin = direction * turns[i + 1];
                    x[i] = a * cos - b * sin, x[i + 1] = a * sin + b * cos;
                }
            }
    }

    void transpose(const float* rows, Buffer& runs) const {
        for (int t = 0; t < _tokens; t++)
            for (int i = 0; i < HEAD; i++)
                runs[(t / LANES * HEAD + i) * LANES + t % LANES] = rows[t * QKV + i];
    }

    // The softmax of token t over what it sees.
    void weigh(int t, const float* queries) {
        _runs.clear();
        for (int first = 0; first <= t; first += LANES)
            if (first < _beginning || first + LANES > _starts[t])
                _runs.push_back(first);
        int count = _runs.size() * LANES, start = _starts[t], beginning = _beginning;
        _seen.resize(count);
        for (int i = 0; i < count; i += LANES)
            for (int lane = 0, first = _runs[i / LANES]; lane < LANES; lane++)
                _seen[i + lane] = (first + lane <= t) & ((first + lane < beginning) | (first + lane >= start)) ? first + lane : UNSEEN;
        score(queries, _keys, _shares);
        for (int g = 0; g < GROUP; g++) {
            float *shares = &_shares[g * _tokens], most = -1e30f, sum = 0, scale = SCALE;
            for (int i = 0; i < count; i++)
                most = std::max(most, shares[i] += _seen[i] == UNSEEN ? -1e30f : 0.f);
            for (int i = 0; i < count; i++)
                sum += shares[i] = std::exp(std::max((shares[i] - most) * scale, -50.f));
            for (int i = 0; i < count; i++)
                shares[i] /= sum;
        }
    }

    void score(const float* vectors, const Buffer& runs, Buffer& scores) const {
        for (size_t run = 0; run < _runs.size(); run++) {
            Floats sums[2][GROUP] = {};
            const float* columns = &runs[_runs[run] * HEAD];
            for (int i = 0; i < HEAD; i += 2)
                for (int g = 0; g < GROUP; g++)
                    for (int odd = 0; odd < 2; odd++)
                        sums[odd][g] += vectors[g * HEAD + i + odd] * lanes(columns + (i + odd) * LANES);
            for (int g = 0; g < GROUP; g++)
                lanes(&scores[g * _tokens + run * LANES]) = sums[0][g] + sums[1][g];
        }
    }

    void gather(const Buffer& weights, const float* rows, float* target) const {
        Floats sums[GROUP * PARTS] = {};
        for (size_t i = 0; i < _seen.size(); i++)
            if (_seen[i] != UNSEEN)
                for (int j = 0; j < GROUP * PARTS; j++)
                    sums[j] += weights[j / PARTS * _tokens + i] * lanes(rows + _seen[i] * QKV + j % PARTS * LANES);
        for (int j = 0; j < GROUP * PARTS; j++)
            lanes(target + j * LANES) = sums[j];
    }

    void scatter(const Buffer& weights, const float* vectors, float* rows) const {
        Floats parts[GROUP * PARTS];
        memcpy(parts, vectors, sizeof parts);
        for (size_t i = 0; i < _seen.size(); i++) {
            if (_seen[i] == UNSEEN)
                continue;
            float* row = rows + _seen[i] * QKV;
            Floats sums[PARTS];
            memcpy(sums, row, sizeof sums);
            for (int j = 0; j < GROUP * PARTS; j++)
                sums[j % PARTS] += weights[j / PARTS * _tokens + i] * parts[j];
            memcpy(row, sums, sizeof sums);
        }
    }
};
